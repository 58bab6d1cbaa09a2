//! Many users, and an operator that is killed while it works on them.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::lab::{LIMIT, Lab, SCRAM, TLS, user, writes};
use crate::harness::clients::http;
use crate::harness::host::usage;
use crate::harness::process;

const KILLS: u64 = 10;
const MANY: usize = 5000;
const RESIDENT_MAX: u64 = 64 << 20;

/// Each round creates a user of each type, renews the previous round's users and deletes earlier ones. The operator is
/// killed later after its start in each round.
pub(super) fn killed(lab: &mut Lab<'_>) -> Result<()> {
    let names = |round: u64| [format!("killed-scram-{round}"), format!("killed-tls-{round}")];
    let acls = writes(&["shop."]);
    for round in 0..KILLS {
        lab.fixture.kill_operator()?;
        let [scram, tls] = names(round);
        lab.apply(&(user(&scram, &format!("{SCRAM}, {acls}")) + &user(&tls, &format!("{TLS}, {acls}"))))?;
        if let Some([scram, tls]) = round.checked_sub(1).map(names) {
            lab.kubectl(&["annotate", "kafkauser", &scram, &tls, "ottla.dev/renew-credentials=1"])?;
        }
        if let Some([scram, tls]) = round.checked_sub(4).map(names) {
            lab.kubectl(&["delete", "kafkauser", &scram, &tls, "--wait=false"])?;
        }

        lab.fixture.start_operator()?;
        let address = lab.fixture.operator_http()?;
        process::wait_for("the first reconciliation of the cluster", LIMIT, || {
            let is_known =
                |page: String| page.contains("ottla_operator_reconciles_total{kind=\"KafkaCluster\"");
            Ok(http::get(address, "/metrics").is_ok_and(is_known).then_some(()))
        })?;

        let started = Instant::now();
        process::wait_for("a moment", LIMIT, || {
            Ok((started.elapsed() >= Duration::from_millis(round * 20)).then_some(()))
        })?;
    }

    for round in 0..KILLS {
        let [scram, tls] = names(round);
        if round + 4 < KILLS {
            lab.kubectl(&["wait", "kafkauser", &scram, &tls, "--for=delete", "--timeout=120s"])?;
            lab.has(&scram, [0, 0, 0])?;
            lab.has(&format!("CN={tls}"), [0, 0, 0])?;
            continue;
        }
        for name in [scram, tls] {
            lab.wait(&name, "Ready")?;
            if round + 1 < KILLS {
                let is_renewed = r"--for=jsonpath={.metadata.annotations.ottla\.dev/renew-credentials}=1";
                lab.kubectl(&["wait", "secret", &name, is_renewed, "--timeout=120s"])?;
            }
            let secret = lab.secret(&name)?;
            lab.mount()?;
            lab.can_write(&secret, "shop.orders")?;
        }
    }
    Ok(())
}

/// Every tenth user has a certificate; each has three ACLs and a quota. The memory is measured after the operator has
/// created them, and after another operator has listed and checked them all.
pub(super) fn many(lab: &mut Lab<'_>) -> Result<()> {
    lab.kubectl(&["delete", "kafkauser", "--all", "--timeout=120s"])?;
    lab.fixture.stop_operator()?;
    let manifest = |number: usize| {
        let authentication = if number.is_multiple_of(10) { TLS } else { SCRAM };
        let acls = writes(&["shop.", &format!("team-{number}."), &format!("audit-{number}.")]);
        user(
            &format!("many-{number}"),
            &format!("{authentication}, {acls}, quotas: {{producerByteRate: 1048576}}"),
        )
    };
    let manifests: Vec<String> = (0..MANY).map(manifest).collect();
    manifests.chunks(250).try_for_each(|chunk| lab.apply(&chunk.concat()))?;

    let ready = format!("ottla_operator_users{{state=\"ready\"}} {MANY}\n");
    let created = measure(lab, "created", |lab| {
        Ok(http::get(lab.fixture.operator_http()?, "/metrics").is_ok_and(|page| page.contains(&ready)))
    })?;
    for name in [format!("many-{}", MANY - 1), "many-0".to_owned()] {
        let secret = lab.secret(&name)?;
        lab.can_write(&secret, "shop.orders")?;
    }
    lab.fixture.stop_operator()?;
    // Users are checked in the order of their names, so this Secret returns last.
    lab.kubectl(&["delete", "secret", "many-999"])?;
    let listed = measure(lab, "listed and checked", |lab| Ok(lab.find("secret", "many-999")?.is_some()))?;
    ensure!(created.max(listed) <= RESIDENT_MAX, "{created} and {listed} bytes are resident");
    Ok(())
}

/// Starts the operator, waits until it is done, and returns its largest resident set until then.
fn measure(lab: &mut Lab<'_>, what: &str, is_done: impl Fn(&Lab<'_>) -> Result<bool>) -> Result<u64> {
    let started = Instant::now();
    lab.fixture.start_operator()?;
    let operator = lab.fixture.operator();
    let mut resident = 0;
    let mut anonymous = 0;
    process::wait_for_slowly(&format!("{MANY} users to be {what}"), 5 * LIMIT, || {
        let memory = lab.fixture.operator_memory()?;
        resident = memory.resident_peak;
        anonymous = memory.anonymous.max(anonymous);
        Ok(is_done(lab)?.then_some(()))
    })?;
    println!(
        "  {MANY} users {what} in {:.0} s, with {:.1} s of the operator's CPU time and at most {:.1} MiB \
         ({:.1} MiB of it anonymous)",
        started.elapsed().as_secs_f64(),
        usage::cpu(operator)?.total().as_secs_f64(),
        resident as f64 / f64::from(1 << 20),
        anonymous as f64 / f64::from(1 << 20)
    );
    Ok(resident)
}
