//! People as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Deserializer, Serialize};

use crate::formats::ids::{BusinessUnitId, UserId};
use crate::platform::access::{Permission, Role};

/// A user's membership in a business unit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct MembershipView {
    /// Business unit ID.
    pub business_unit_id: BusinessUnitId,
    /// Business unit slug.
    pub slug: String,
    /// Business unit name.
    pub name: String,
    /// The user's role in the business unit.
    pub role: Role,
    /// `manual`, or `oidc` if the membership is granted and revoked through an identity provider group.
    pub source: &'static str,
}

/// The authenticated user.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = MeRecord)]
pub struct Me {
    /// User ID.
    pub id: UserId,
    /// Email address.
    pub email: String,
    /// Display name, if set.
    pub display_name: Option<String>,
    /// Whether the user is a superadmin, with access to all business units.
    pub is_superadmin: bool,
    /// Whether this session is restricted to changing the password.
    pub must_change_password: bool,
    /// The user's memberships, ordered by business unit slug.
    pub memberships: Vec<MembershipView>,
    /// The user's role in the scope of this request.
    pub role: Role,
    /// What the user's role allows in the scope of this request.
    pub permissions: Vec<Permission>,
    /// Slug of this request's business unit. Absent if the request covers all business units.
    pub business_unit: Option<String>,
}

/// A user, as shown to admins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
#[schema(as = UserRecord)]
pub struct UserView {
    /// User ID. It remains in the audit log after the user is deleted.
    pub id: UserId,
    /// Email address.
    pub email: String,
    /// Display name, if set.
    pub display_name: Option<String>,
    /// Whether the user is a superadmin, with access to all business units.
    pub is_superadmin: bool,
    /// Time at which the account was disabled. Disabled users cannot sign in.
    pub disabled_at: Option<DateTime<Utc>>,
    /// Whether the user has a password.
    pub has_password: bool,
    /// `oidc` if the user is linked to an identity provider, otherwise `local`.
    pub auth_provider: &'static str,
    /// The user's ID at the identity provider.
    pub external_id: Option<String>,
    /// Whether the user must change their password before doing anything else.
    pub must_change_password: bool,
    /// Expiry time of the pending invitation, if there is one.
    pub invite_expires_at: Option<DateTime<Utc>>,
    /// The user's memberships that are visible to the caller, ordered by business unit slug.
    pub memberships: Vec<MembershipView>,
    /// Creation time.
    pub created_at: DateTime<Utc>,
    /// Time of the last update.
    pub updated_at: DateTime<Utc>,
}

/// A password. It is never logged or returned.
#[derive(Clone, PartialEq, Eq, Deserialize, utoipa::ToSchema)]
#[serde(transparent)]
#[schema(format = Password, value_type = String)]
pub struct Password(pub String);

impl std::fmt::Debug for Password {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Password(..)")
    }
}

/// A membership to grant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewMembership {
    /// Business unit ID.
    pub business_unit_id: BusinessUnitId,
    /// Role in the business unit. Replaces any existing role there.
    pub role: Role,
}

/// Request to create a user.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewUser {
    /// Email address (case-insensitive).
    pub email: String,
    /// Display name, at most 255 characters.
    #[serde(default)]
    pub display_name: Option<String>,
    /// Temporary password, which must be changed at first sign-in. If omitted, the user needs an invitation.
    #[serde(default)]
    pub password: Option<Password>,
    /// Whether the user is a superadmin. Only superadmins can set this.
    #[serde(default)]
    pub is_superadmin: bool,
    /// Memberships to grant. Callers other than superadmins must include a business unit they administer.
    #[serde(default)]
    pub memberships: Vec<NewMembership>,
}

/// Request to update a user. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UserChange {
    /// New display name. `null` removes it.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub display_name: Option<Option<String>>,
    /// Whether the user is a superadmin, with access to all business units.
    #[serde(default)]
    pub is_superadmin: Option<bool>,
    /// Memberships to grant. If the user is already a member, the role is updated.
    #[serde(default)]
    pub add_memberships: Vec<NewMembership>,
    /// Business units to remove the user from. Those the user is not a member of are ignored.
    #[serde(default)]
    #[schema(value_type = Vec<uuid::Uuid>)]
    pub remove_memberships: Vec<BusinessUnitId>,
}

/// Tells `null` from an absent field.
fn given<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Option<String>>, D::Error> {
    Option::deserialize(from).map(Some)
}

/// A single-use invitation. Its token is returned only once.
#[derive(Clone, Serialize, utoipa::ToSchema)]
pub struct Invite {
    /// The invited user.
    pub user_id: UserId,
    /// Invitation token. Share it only with the invited user: anyone who has it can set the password.
    pub token: String,
    /// Link to the console page that accepts the invitation. It contains the token.
    pub url: String,
    /// Time at which the invitation expires.
    pub expires_at: DateTime<Utc>,
}

impl std::fmt::Debug for Invite {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Invite").field("user_id", &self.user_id).finish_non_exhaustive()
    }
}

/// Which people to list.
#[derive(Clone, Debug, Default)]
pub struct UserFilter {
    /// The one with this e-mail.
    pub email: Option<String>,
    /// Members of one unit.
    pub business_unit_id: Option<BusinessUnitId>,
}
