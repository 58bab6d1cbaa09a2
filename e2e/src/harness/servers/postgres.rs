//! PostgreSQL with a table that Debezium reads.

use std::fs;
use std::net::Ipv4Addr;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use rustix::process::Signal;
use tempfile::TempDir;

use crate::harness::host::port::Port;
use crate::harness::process::{self, Process};
use crate::harness::toolchains::require;
use crate::harness::wait::{LIMIT, eventually};

const VERSIONS: &str = "/usr/lib/postgresql";
/// PostgreSQL refuses to run as root.
const NOBODY: u32 = 65534;
/// A row changes at most once after its insertion, so no later record hides a lost one.
const CHANGES: &str = "WITH new AS (INSERT INTO orders (item) VALUES (md5(random()::text)) RETURNING id),
  changed AS (UPDATE orders SET item = 'geändert ' || item WHERE id = (SELECT id - 20 FROM new) AND id % 3 = 0)
  DELETE FROM orders WHERE id = (SELECT id - 20 FROM new) AND id % 9 = 1 \\watch 0.2\n";

/// The database `shop` with the table `orders`.
pub struct Postgres {
    server: Process,
    pub port: Port,
    bin: PathBuf,
    dir: TempDir,
}

impl Postgres {
    pub fn start(host: Ipv4Addr) -> Result<Postgres> {
        require::debian_packages(&[("postgresql", "/usr/bin/pg_ctlcluster")])?;
        let bins = fs::read_dir(VERSIONS)?.flatten().map(|entry| entry.path().join("bin"));
        let bin =
            bins.filter(|bin| bin.join("initdb").exists()).max().context("install the package postgresql")?;
        let dir = tempfile::tempdir()?;
        let port = Port::reserve()?;
        process::remove_on_signal(dir.path());
        std::os::unix::fs::chown(&dir, Some(NOBODY), None)?;

        let command = |program: &str| {
            let mut command = Command::new(bin.join(program));
            command.uid(NOBODY).gid(NOBODY).current_dir(&dir).env("LC_ALL", "C").args(["-D", "data"]);
            command
        };
        let settings = ["--username=postgres", "--encoding=UTF8", "--no-sync"];
        process::run("initdb", command("initdb").args(settings), LIMIT)?.success("initdb")?;
        fs::write(
            dir.path().join("data/pg_hba.conf"),
            "local all all trust\nhost shop debezium all scram-sha-256\n",
        )?;

        let mut server = command("postgres");
        server.args(["--wal_level=logical", "--fsync=off", "--unix_socket_permissions=0700"]);
        server.args(["-h", &host.to_string(), "-p", &port.number().to_string(), "-k"]).arg(dir.path());

        let server = Process::spawn("postgres", &mut server, &dir.path().join("log"))?;
        let postgres = Postgres { server, port, bin, dir };
        eventually("PostgreSQL to start", || {
            process::run("createdb", postgres.client("createdb").arg("shop"), LIMIT)?.success("createdb")
        })?;
        postgres.sql(
            "CREATE TABLE orders (id serial PRIMARY KEY, item text);
             INSERT INTO orders (item) SELECT 'item ' || n FROM generate_series(1, 500) n",
        )?;
        Ok(postgres)
    }

    fn client(&self, program: &str) -> Command {
        let mut client = Command::new(self.bin.join(program));
        client.env_clear().env("PGHOST", self.dir.path()).env("PGPORT", self.port.number().to_string());
        client.envs([("PGUSER", "postgres"), ("PGDATABASE", "shop"), ("PGCLIENTENCODING", "UTF8")]);
        client
    }

    /// The rows of the result, with `|` between columns.
    pub fn sql(&self, statements: &str) -> Result<String> {
        Ok(process::run("psql", self.client("psql").args(["-XAtc", statements]), LIMIT)?
            .success("psql")?
            .stdout)
    }

    /// Inserts, updates and deletes rows for as long as `action` takes.
    pub fn while_changing(&self, action: impl FnOnce() -> Result<()>) -> Result<()> {
        let script = self.dir.path().join("changes.sql");
        let log = self.dir.path().join("changes.log");
        fs::write(&script, CHANGES)?;
        let mut writer = Process::spawn("psql", self.client("psql").arg("-Xqf").arg(script), &log)?;
        action()?;
        ensure!(writer.status()?.is_none(), "the table's writer exited: {}", fs::read_to_string(log)?);
        writer.kill().map(drop)
    }
}

impl Drop for Postgres {
    /// Its children have process groups of their own, and it has shared memory to release.
    fn drop(&mut self) {
        let _ = self.server.signal(Signal::QUIT).and_then(|()| self.server.wait(LIMIT));
    }
}
