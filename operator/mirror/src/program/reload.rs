//! Detects changes of a worker's files, and loads them.

use std::path::PathBuf;
use std::time::Duration;

use env::Env;
use env::machine::Machine;

use super::files::Files;
use super::link::Link;
use super::status::Status;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub struct Reloader {
    env: Machine,
    path: PathBuf,
    /// The files that the running worker was loaded from.
    running: Files,
    /// The contents at the previous poll.
    polled: Files,
}

impl Reloader {
    /// Loads the link for the first time.
    pub fn open(env: Machine, path: PathBuf) -> Result<(Self, Link), Vec<String>> {
        let mut running = Files::default();
        let link = Link::load(&env, &path, &mut running)?;
        Ok((Self { env, path, polled: running.clone(), running }, link))
    }

    /// Waits until the files have changed and are valid. While they are invalid, `status` says why.
    pub async fn next(&mut self, status: &Status) -> Link {
        loop {
            self.env.sleep(POLL_INTERVAL).await;
            if let Some(link) = self.poll(status) {
                return link;
            }
        }
    }

    /// Loads a change only when two polls agree, because the first part of a file that is being written can be valid.
    fn poll(&mut self, status: &Status) -> Option<Link> {
        let previous = std::mem::replace(&mut self.polled, self.running.read_again());
        if self.polled == self.running {
            status.set_config_error(None);
            return None;
        }
        if self.polled != previous {
            return None;
        }

        let mut files = Files::default();
        let loaded = Link::load(&self.env, &self.path, &mut files);
        status.set_config_error(loaded.as_ref().err().map(|lines| lines.join("; ")));

        let link = loaded.ok()?;
        self.running = files;
        Some(link)
    }
}

#[cfg(test)]
mod tests {
    use api::mirror_worker::Reason;

    use super::*;

    const LINK: &str = "name: dr
mode: OffsetPreserving
target: {bootstrapServers: '127.0.0.1:2'}
source:
  bootstrapServers: 127.0.0.1:1
  authentication: {type: plain, username: u, passwordFile: password}
";

    #[test]
    fn a_change_is_loaded_once_it_is_stable_and_valid() {
        let test = |env| async {
            let dir = tempfile::tempdir().unwrap();
            let write = |name: &str, text: &str| std::fs::write(dir.path().join(name), text).unwrap();
            write("link.yaml", LINK);
            write("password", "one");
            let status = Status::default();
            let (mut reloader, _) = Reloader::open(env, dir.path().join("link.yaml")).unwrap();
            let mut polls = || [(); 3].map(|()| reloader.poll(&status).is_some());
            let reasons =
                || status.report().problems.iter().map(|problem| problem.reason).collect::<Vec<_>>();
            assert_eq!(polls(), [false; 3]);

            write("password", "two");
            assert_eq!(polls(), [false, true, false]);

            write("link.yaml", "name: [");
            assert_eq!((polls(), reasons()), ([false; 3], vec![Reason::InvalidConfig]));
            write("link.yaml", LINK);
            assert_eq!((polls(), reasons()), ([false; 3], vec![]), "the running worker has this file");

            write("link.yaml", &LINK.replace(": password", ": later"));
            assert_eq!((polls(), reasons()), ([false; 3], vec![Reason::InvalidConfig]));
            write("later", "three");
            assert_eq!((polls(), reasons()), ([true, false, false], vec![]));
        };
        env::machine::run(1, test).unwrap();
    }
}
