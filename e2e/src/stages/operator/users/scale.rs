//! Many users, and an operator that is killed while it works on them.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::secured_cluster::{LIMIT, SCRAM, SecuredCluster, TLS, user, writes};
use crate::harness::clients::http;
use crate::harness::host::usage;
use crate::harness::wait;

const KILLS: u64 = 10;
const MANY: usize = 5000;
const RESIDENT_MAX: u64 = 64 << 20;

/// Each round creates a user of each type, renews the previous round's users and deletes earlier ones. The operator is
/// killed later after its start in each round.
pub(super) fn killed(secured: &mut SecuredCluster<'_>) -> Result<()> {
    let names = |round: u64| [format!("killed-scram-{round}"), format!("killed-tls-{round}")];
    let acls = writes(&["shop."]);
    for round in 0..KILLS {
        secured.fixture.kill_operator()?;
        let [scram, tls] = names(round);
        secured
            .apply(&(user(&scram, &format!("{SCRAM}, {acls}")) + &user(&tls, &format!("{TLS}, {acls}"))))?;
        if let Some([scram, tls]) = round.checked_sub(1).map(names) {
            secured.fixture.kubectl(&[
                "annotate",
                "kafkauser",
                &scram,
                &tls,
                "ottla.dev/renew-credentials=1",
            ])?;
        }
        if let Some([scram, tls]) = round.checked_sub(4).map(names) {
            secured.fixture.kubectl(&["delete", "kafkauser", &scram, &tls, "--wait=false"])?;
        }

        secured.fixture.start_operator()?;
        let address = secured.fixture.operator_http()?;
        wait::until("the first reconciliation of the cluster", LIMIT, || {
            let is_known =
                |page: String| page.contains("ottla_operator_reconciles_total{kind=\"KafkaCluster\"");
            Ok(http::get(address, "/metrics").is_ok_and(is_known).then_some(()))
        })?;

        let started = Instant::now();
        wait::until("a moment", LIMIT, || {
            Ok((started.elapsed() >= Duration::from_millis(round * 20)).then_some(()))
        })?;
    }

    for round in 0..KILLS {
        let [scram, tls] = names(round);
        if round + 4 < KILLS {
            secured.fixture.kubectl(&[
                "wait",
                "kafkauser",
                &scram,
                &tls,
                "--for=delete",
                "--timeout=120s",
            ])?;
            secured.has(&scram, [0, 0, 0])?;
            secured.has(&format!("CN={tls}"), [0, 0, 0])?;
            continue;
        }
        for name in [scram, tls] {
            secured.wait(&name, "Ready")?;
            if round + 1 < KILLS {
                let is_renewed = r"--for=jsonpath={.metadata.annotations.ottla\.dev/renew-credentials}=1";
                secured.fixture.kubectl(&["wait", "secret", &name, is_renewed, "--timeout=120s"])?;
            }
            let secret = secured.secret(&name)?;
            secured.mount()?;
            secured.can_write(&secret, "shop.orders")?;
        }
    }
    Ok(())
}

/// Every tenth user has a certificate; each has three ACLs and a quota. The memory is measured after the operator has
/// created them, and after another operator has listed and checked them all.
pub(super) fn many(secured: &mut SecuredCluster<'_>) -> Result<()> {
    secured.fixture.kubectl(&["delete", "kafkauser", "--all", "--timeout=120s"])?;
    secured.fixture.stop_operator()?;
    let manifest = |number: usize| {
        let authentication = if number.is_multiple_of(10) { TLS } else { SCRAM };
        let acls = writes(&["shop.", &format!("team-{number}."), &format!("audit-{number}.")]);
        user(
            &format!("many-{number}"),
            &format!("{authentication}, {acls}, quotas: {{producerByteRate: 1048576}}"),
        )
    };
    let manifests: Vec<String> = (0..MANY).map(manifest).collect();
    manifests.chunks(250).try_for_each(|chunk| secured.apply(&chunk.concat()))?;

    let ready = format!("ottla_operator_users{{state=\"ready\"}} {MANY}\n");
    let created = measure(secured, "created", |secured| {
        Ok(http::get(secured.fixture.operator_http()?, "/metrics").is_ok_and(|page| page.contains(&ready)))
    })?;
    for name in [format!("many-{}", MANY - 1), "many-0".to_owned()] {
        let secret = secured.secret(&name)?;
        secured.can_write(&secret, "shop.orders")?;
    }
    secured.fixture.stop_operator()?;
    // Users are checked in the order of their names, so this Secret returns last.
    secured.fixture.kubectl(&["delete", "secret", "many-999"])?;
    let listed =
        measure(secured, "listed and checked", |secured| Ok(secured.find("secret", "many-999")?.is_some()))?;
    ensure!(created.max(listed) <= RESIDENT_MAX, "{created} and {listed} bytes are resident");
    Ok(())
}

/// Starts the operator, waits until it is done, and returns its largest resident set until then.
fn measure(
    secured: &mut SecuredCluster<'_>,
    what: &str,
    is_done: impl Fn(&SecuredCluster<'_>) -> Result<bool>,
) -> Result<u64> {
    let started = Instant::now();
    secured.fixture.start_operator()?;
    let operator = secured.fixture.operator();
    let mut peak = usage::Peak::default();
    wait::until_slowly(&format!("{MANY} users to be {what}"), 5 * LIMIT, || {
        peak.add(usage::memory(operator)?);
        Ok(is_done(secured)?.then_some(()))
    })?;

    let resident = secured.fixture.operator_peak(peak);
    println!(
        "  {MANY} users {what} in {:.0} s, with {:.1} s of the operator's CPU time and at most {:.1} MiB \
         ({:.1} MiB of it anonymous)",
        started.elapsed().as_secs_f64(),
        usage::cpu(operator)?.total().as_secs_f64(),
        resident as f64 / f64::from(1 << 20),
        peak.anonymous() as f64 / f64::from(1 << 20)
    );
    Ok(resident)
}
