//! The stage `service-accounts`: `ottla up` runs the manifest of `service-accounts-kubernetes`, with its own tokens.

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};
use rustix::process::Signal;

use crate::harness::context::Context;
use crate::harness::ottla::login::{INVALID_TOKEN, Login, MANIFEST, USER, is_refused, password_is_refused};
use crate::harness::ottla::up::Up;
use crate::harness::tally::{Checks, Tally};
use crate::harness::wait::{self, LIMIT, eventually};

pub fn run(context: &Context) -> Result<Tally> {
    let up = Up::start(context, &context.root().join(MANIFEST), &context.scratch("data")?)?;
    let properties = fs::read_to_string(up.text("/users/0/clientProperties")?)?;
    let web = Login::new(context, &properties)?;
    let admin = Login::new(context, &fs::read_to_string(up.text("/adminProperties")?)?)?;
    let elsewhere = Login::new(
        context,
        &format!("{properties}bootstrap.servers={}\n", up.text("/listeners/3/bootstrap")?),
    )?;

    let mut checks = Checks::new();
    checks.check("a ServiceAccount produces", web.produce());
    checks
        .check("it has only its ACLs", is_refused(web.ottla(&["topics", "create", "other"], ""), "authoriz"));
    checks.check("the registry takes its token", web.ottla(&["schemas", "list"], "").map(drop));
    checks.check("a listener with another audience does not", is_refused(elsewhere.produce(), INVALID_TOKEN));
    checks.check(
        "a SCRAM user with its name is refused",
        password_is_refused(&admin, &up.text("/listeners/2/bootstrap")?),
    );
    checks.check("its login is in audit.log, and not in the node's log", login_is_audited(&up));
    checks.check("its token is renewed", token_is_renewed(&up, &web));
    checks.check("the cluster stops", up.stop(Signal::TERM));
    Ok(checks.tally())
}

fn login_is_audited(up: &Up) -> Result<()> {
    let log = up.text("/nodes/0/log")?;
    let audit_log = Path::new(&log).with_file_name("audit.log");
    eventually("the event of the login", || {
        let events = fs::read_to_string(&audit_log)?;
        let is_the_login = |line: &str| {
            line.contains(r#""class_uid":3002"#) && line.contains(USER) && line.contains("OAUTHBEARER")
        };
        ensure!(events.lines().any(is_the_login), "there are only: {events}");
        Ok(())
    })?;

    let registry_log = up.text("/schemaRegistry/log")?;
    for file in [Path::new(&log), Path::new(&registry_log), up.log()] {
        ensure!(!fs::read_to_string(file)?.contains("class_uid"), "{} has audit events", file.display());
    }
    Ok(())
}

fn token_is_renewed(up: &Up, web: &Login<'_>) -> Result<()> {
    let file = up.text("/users/0/tokenFile")?;
    let first = fs::read(&file)?;

    wait::until("a new token", LIMIT, || Ok((fs::read(&file)? != first).then_some(())))?;
    web.produce()
}
