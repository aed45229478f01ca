// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.security.Acl;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.security.ScramAlgorithm;
import dev.weir.common.security.ScramVerifier;

/// A metadata record that changes a user, an ACL or a quota.
public sealed interface SecurityRecord extends MetadataRecord {
    /// The kinds of entries that these records change.
    enum Subject {
        USERS,
        ACLS,
        QUOTAS
    }

    /// Returns the kind of entry that the record changes.
    default Subject subject() {
        return switch (this) {
            case CredentialSet _, CredentialRemoved _, UserBlocked _, UserUnblocked _ ->
                    Subject.USERS;
            case AclCreated _, AclDeleted _ -> Subject.ACLS;
            case QuotaSet _, QuotaRemoved _ -> Subject.QUOTAS;
        };
    }

    /// Sets or replaces the password verifier of a user for one mechanism.
    record CredentialSet(String user, ScramAlgorithm algorithm, ScramVerifier verifier)
            implements SecurityRecord {}

    /// Removes an existing verifier. The user ceases to exist with its last verifier.
    record CredentialRemoved(String user, ScramAlgorithm algorithm) implements SecurityRecord {}

    /// Blocks a user that is not blocked yet.
    record UserBlocked(String user) implements SecurityRecord {}

    /// Removes an existing block.
    record UserUnblocked(String user) implements SecurityRecord {}

    /// Adds an ACL that does not exist yet.
    record AclCreated(Acl acl) implements SecurityRecord {}

    /// Removes an existing ACL.
    record AclDeleted(Acl acl) implements SecurityRecord {}

    /// Sets or replaces one limit of an entity.
    record QuotaSet(QuotaEntity entity, QuotaKey key, double value) implements SecurityRecord {}

    /// Removes an existing limit of an entity.
    record QuotaRemoved(QuotaEntity entity, QuotaKey key) implements SecurityRecord {}
}
