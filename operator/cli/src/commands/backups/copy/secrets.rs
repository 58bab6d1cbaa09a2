//! The operator's encrypted secrets. A copy has the newest of each, like the source, whichever points it has.

use env::PutCondition;
use remote::keys;

use super::target::Target;
use crate::operations::bucket::source::Source;
use crate::terminal::failure::CommandError;

/// The revocations, which must never be older than the CAs beside them. They are also copied if a listing misses them.
const FIRST: [&str; 2] =
    [plan::objects::secret_backup::REFUSED_ENTRY, plan::objects::secret_backup::CAS_ENTRY];

/// Copies each secret that differs. The source withdraws one by emptying it, so that reaches the copy too.
pub(super) async fn update(source: &Source, target: &Target) -> Result<(), CommandError> {
    let mut listed = source.list(keys::SECRETS).await?.objects;
    listed.retain(|name| !FIRST.contains(&name.as_str()));

    for name in FIRST.into_iter().chain(listed.iter().map(String::as_str)) {
        let key = format!("{}{name}", keys::SECRETS);
        let Some((secret, _)) = source.request(&key, || source.0.get(&key)).await? else { continue };
        let copied = target.bucket.request(&key, || target.bucket.0.get(&key)).await?;

        if copied.is_none_or(|(copied, _)| copied != secret) {
            target.confirm_claim().await?;
            target.put(&key, secret, PutCondition::Always).await?;
        }
    }
    Ok(())
}
