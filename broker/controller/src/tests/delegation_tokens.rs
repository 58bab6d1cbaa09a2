use model::TimestampMs;
use security::Principal;
use security::claims::Revocation;
use security::delegation::{RENEWER_COUNT_MAX, TOKEN_COUNT_MAX, TOKENS_PER_REQUESTER_MAX, TokenKey};
use wire::create_delegation_token_request::CreatableRenewers;
use wire::{CreateDelegationTokenRequest, CreateDelegationTokenResponse};

use super::*;
use crate::TokenChange::{Expire, Renew};

const DAY: i64 = 86_400_000;

fn request(owner: &str, renewers: &[&str], max_lifetime_ms: i64) -> CreateDelegationTokenRequest {
    let split = |text: &str| text.split_once(':').map(|(kind, name)| (kind.to_owned(), name.to_owned()));
    let (owner_principal_type, owner_principal_name) = split(owner).unzip();
    let renewers = renewers.iter().filter_map(|text| split(text));
    let renewers =
        renewers.map(|(principal_type, principal_name)| CreatableRenewers { principal_type, principal_name });
    CreateDelegationTokenRequest {
        owner_principal_type,
        owner_principal_name,
        renewers: renewers.collect(),
        max_lifetime_ms,
    }
}

impl World {
    fn create_token(
        &mut self,
        user: &str,
        request: &CreateDelegationTokenRequest,
        now: i64,
    ) -> CreateDelegationTokenResponse {
        let key = TokenKey::new("key");
        let id = Uuid::from_random(self.random());
        let user = Principal::user(user);
        self.append(decide_create_token(&self.context(), request, &user, key.as_ref(), id, TimestampMs(now)))
    }

    fn change_token(
        &mut self,
        user: &str,
        hmac: &[u8],
        change: TokenChange,
        now: i64,
    ) -> Result<i64, ErrorCode> {
        let id = find_token(&self.image, TokenKey::new("key").as_ref(), hmac)?;
        let decision =
            decide_change_token(&self.context(), &id, change, &Principal::user(user), TimestampMs(now))?;
        Ok(self.append(decision).0)
    }
}

#[test]
fn a_request_can_only_shorten_the_lifetime() {
    let mut world = World::new();
    for (requested, expiry, max) in
        [(-1, DAY, 7 * DAY), (0, DAY, 7 * DAY), (5, 5, 5), (i64::MAX, DAY, 7 * DAY)]
    {
        let token = world.create_token("shop", &request("", &[], requested), 0);
        assert_eq!((token.expiry_timestamp_ms, token.max_timestamp_ms), (expiry, max));
        assert_eq!(world.image.delegation_tokens[&token.token_id].owner, "User:shop");
    }
    world.file.insert("delegation.token.max.lifetime.ms".to_owned(), i64::MAX.to_string());
    assert_eq!(world.create_token("shop", &request("", &[], -1), 9).max_timestamp_ms, i64::MAX);
}

#[test]
fn the_owner_and_the_renewers_change_the_expiry_up_to_the_maximum() {
    use ErrorCode::{DelegationTokenExpired, DelegationTokenNotFound, DelegationTokenOwnerMismatch};
    let mut world = World::new();
    let hmac = world.create_token("admin", &request("User:shop", &["User:yarn"], 2 * DAY), 0).hmac;
    for (user, change, now, expected) in [
        ("admin", Renew(-1), 1, Err(DelegationTokenOwnerMismatch)),
        ("admin", Expire(-1), 1, Err(DelegationTokenOwnerMismatch)),
        ("shop", Renew(10), 1, Ok(11)),
        ("yarn", Renew(i64::MAX), 11, Ok(DAY + 11)),
        ("yarn", Renew(-1), DAY + 1, Ok(2 * DAY)),
        ("shop", Expire(i64::MAX), DAY + 1, Ok(2 * DAY)),
        ("yarn", Expire(0), DAY + 1, Ok(DAY + 1)),
        ("admin", Renew(-1), DAY + 2, Err(DelegationTokenExpired)),
        ("shop", Expire(5), DAY + 2, Err(DelegationTokenExpired)),
        ("shop", Expire(-1), DAY + 2, Ok(DAY + 2)),
        ("shop", Expire(-1), DAY + 2, Err(DelegationTokenNotFound)),
    ] {
        assert_eq!(world.change_token(user, &hmac, change, now), expected, "{user} {change:?} at {now}");
    }
}

#[test]
fn principals_must_be_users_within_the_limits() {
    let mut world = World::new();
    for (request, expected) in [
        (request("Ottla:node", &[], -1), ErrorCode::InvalidPrincipalType),
        (request("Group:admin", &[], -1), ErrorCode::InvalidPrincipalType),
        (request("", &["Group:ops"], -1), ErrorCode::InvalidPrincipalType),
        (request("", &["User:a"; RENEWER_COUNT_MAX + 1], -1), ErrorCode::PolicyViolation),
        (request(&format!("User:{}", "a".repeat(2048)), &[], -1), ErrorCode::PolicyViolation),
    ] {
        assert_eq!(world.create_token("shop", &request, 0).error_code, expected.code());
    }
    assert!(world.image.delegation_tokens.is_empty());
}

#[test]
fn only_valid_tokens_count_towards_the_limits_and_expired_ones_are_removed_in_batches() {
    let mut world = World::new();
    let request = request("", &[], -1);
    let error = |world: &mut World, user, now| {
        ErrorCode::from_code(world.create_token(user, &request, now).error_code)
    };
    for user in ["shop", "billing"] {
        let id = world.create_token(user, &request, 0).token_id;
        let token = world.image.delegation_tokens[&id].clone();
        let copies = (1..TOKENS_PER_REQUESTER_MAX).map(|index| (format!("{user}-{index}"), token.clone()));
        world.image.delegation_tokens.extend(copies);
        assert_eq!(error(&mut world, user, 0), ErrorCode::PolicyViolation);
    }
    assert_eq!(error(&mut world, "other", DAY), ErrorCode::PolicyViolation);
    assert_eq!(error(&mut world, "shop", DAY + 1), ErrorCode::None);
    assert!(world.image.delegation_tokens.len() <= TOKEN_COUNT_MAX);

    let mut sweep = |now| world.append(decide_remove_expired_tokens(&world.context(), TimestampMs(now)));
    assert_eq!([sweep(DAY), sweep(DAY + 1)], [0, 1000]);
    while sweep(DAY + 1) > 0 {}
    assert_eq!(world.image.delegation_tokens.len(), 1);
}

#[test]
fn a_revocation_removes_the_tokens_that_a_user_owns_or_has_requested() {
    let mut world = World::new();
    world.create_token("shop", &request("", &[], -1), 0);
    world.create_token("shop", &request("User:other", &[], -1), 0);
    world.create_token("admin", &request("User:shop", &[], -1), 0);
    let kept = world.create_token("other", &request("", &["User:shop"], -1), 0).token_id;

    for (revocation, count) in [(Revocation::Nothing, 4), (Revocation::Tokens, 1)] {
        world.alter_owner("user/shop", None, revocation);
        assert_eq!(world.image.delegation_tokens.len(), count);
    }
    assert!(world.image.delegation_tokens.contains_key(&kept));
}
