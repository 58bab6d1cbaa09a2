//! A drill is not production: it has the main cluster's key, and nothing that it hands out works in the main cluster.

use serde_json::json;

use super::{Team, is_true};
use crate::call::{CLUSTER, SECRET, USER};
use crate::histories::finding::Symptom;
use crate::histories::ledger::SECOND;
use crate::histories::manifests::{self, Resource};
use crate::histories::reader;
use crate::histories::site::{Site, USERS};
use crate::object::{condition, secret_value};

impl Team {
    /// Rule 4, for a drill that is ready and has not taken the bucket over.
    pub(super) async fn check_drill_credentials(&mut self) -> Option<()> {
        let drill = self.harness.get(CLUSTER, Site::Drill.name())?;
        if drill["status"]["restore"]["drill"] != true {
            return None;
        }

        // The simulator has no TLS, so only the status shows whose CAs the drill has.
        let secrets = &drill["status"]["secretRestore"];
        if !secrets.is_null() && secrets["phase"] != "Drill" {
            let message = format!("the drill has not taken over, and its status.secretRestore is {secrets}");
            self.ledger().report(Symptom::DrillHasProductionSecrets, message);
        }
        if condition(&drill, "BackupKeyVerified")["status"] == "True" {
            self.count("keys verified by drills");
        }

        let user = USERS.into_iter().find(|user| self.git.find(&Resource::User(user)).is_some())?;
        let password = self.password_from_drill(user).await?;

        let readable = reader::try_login(&self.harness, user, &password, &[].into()).await.ok()?;
        self.count("passwords of drills");
        if readable.is_some() {
            let message =
                format!("the password that the drill has given to {user} logs in to the main cluster");
            self.ledger().report(Symptom::DrillHasProductionSecrets, message);
        }

        // The audits keep trying it, also after a takeover and a rebuild.
        self.passwords.push((user.to_owned(), password));
        Some(())
    }

    /// Declares one of the main cluster's users in the drill for a moment. Both share the namespace, so the names differ.
    async fn password_from_drill(&self, user: &str) -> Option<String> {
        let name = format!("drill-{user}");
        let manifest = manifests::user(user, &json!({"cluster": Site::Drill.name(), "adopt": true}));
        let manifest = manifests::renamed(&manifest, &name);
        self.say(format!("kubectl apply -f - <<EOF\n{}\nEOF", manifests::to_yaml(&manifest)));
        self.harness.create(USER, &name, manifest);

        let limit = (self.faults_end - self.now()).max(0) + 90 * SECOND;
        let is_ready = |team: &Self| team.harness.get(USER, &name).is_some_and(|it| is_true(&it, "Ready"));
        self.wait_until(limit, is_ready).await;
        let password = self.harness.get(SECRET, &name).and_then(|secret| secret_value(&secret, "password"));

        self.say(format!("kubectl delete kafkausers.ottla.dev {name}"));
        self.harness.delete_if_exists(USER, &name);
        if !self.wait_until(limit, |team| team.harness.get(USER, &name).is_none()).await {
            self.ledger().report(Symptom::Unsettled, format!("KafkaUser {name} of the drill is not deleted"));
        }
        password
    }
}
