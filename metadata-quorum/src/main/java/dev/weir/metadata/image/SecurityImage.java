// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.security.Acl;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.security.ScramAlgorithm;
import dev.weir.common.security.ScramVerifier;
import dev.weir.metadata.record.SecurityRecord;
import dev.weir.metadata.record.SecurityRecord.AclCreated;
import dev.weir.metadata.record.SecurityRecord.AclDeleted;
import dev.weir.metadata.record.SecurityRecord.CredentialRemoved;
import dev.weir.metadata.record.SecurityRecord.CredentialSet;
import dev.weir.metadata.record.SecurityRecord.QuotaRemoved;
import dev.weir.metadata.record.SecurityRecord.QuotaSet;
import dev.weir.metadata.record.SecurityRecord.UserBlocked;
import dev.weir.metadata.record.SecurityRecord.UserUnblocked;

import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The part of a [ClusterImage] that holds users, ACLs and quotas. Immutable.
///
/// Each collection remains the same object from one image to the next unless a record changes it,
/// so a reader can cache what it derives from a collection and detect changes with `==`.
///
/// @param credentials the password verifiers by user name and mechanism; no inner map is empty
/// @param quotas the limits by entity and key; no inner map is empty
/// @param blockedUsers the names of the users whose logins are refused
public record SecurityImage(
        PSortedMap<String, PSortedMap<ScramAlgorithm, ScramVerifier>> credentials,
        PSortedSet<Acl> acls,
        PSortedMap<QuotaEntity, PSortedMap<QuotaKey, Double>> quotas,
        PSortedSet<String> blockedUsers) {

    /// The maximum number of users, of ACLs, and of quota entities in a cluster. Every node holds
    /// all of them in memory.
    public static final int MAX_ENTRIES = 100_000;

    /// The image without users, ACLs and quotas.
    public static final SecurityImage EMPTY =
            new SecurityImage(
                    TreePMap.empty(), TreePSet.empty(), TreePMap.empty(), TreePSet.empty());

    /// Returns the verifiers of a user, which are none if the user does not exist.
    public PSortedMap<ScramAlgorithm, ScramVerifier> credentialsOf(String user) {
        var verifiers = credentials.get(user);
        return verifiers == null ? TreePMap.empty() : verifiers;
    }

    /// Returns the verifier of a user for one mechanism.
    public Optional<ScramVerifier> credential(String user, ScramAlgorithm algorithm) {
        return Optional.ofNullable(credentialsOf(user).get(algorithm));
    }

    /// Returns the names of the users that have a password or an ACL, possibly with repetitions.
    public Stream<String> userNames() {
        return Stream.concat(
                credentials.keySet().stream(),
                acls.stream()
                        .map(Acl::principal)
                        .filter(principal -> !principal.equals(Acl.ANY_USER))
                        .map(principal -> principal.substring(Acl.USER_PREFIX.length())));
    }

    /// Returns the limits that are set for exactly `entity`.
    public PSortedMap<QuotaKey, Double> quotasOf(QuotaEntity entity) {
        var values = quotas.get(entity);
        return values == null ? TreePMap.empty() : values;
    }

    /// Returns the image after `record`.
    ///
    /// @throws IllegalStateException if the record contradicts the image
    public SecurityImage with(SecurityRecord record) {
        if (!isApplicable(record)) {
            throw new IllegalStateException(
                    "metadata record contradicts the image: the entry already exists or is missing:"
                            + " "
                            + record);
        }
        return switch (record) {
            case CredentialSet(var user, var algorithm, var verifier) ->
                    withCredentials(user, credentialsOf(user).plus(algorithm, verifier));
            case CredentialRemoved(var user, var algorithm) ->
                    withCredentials(user, credentialsOf(user).minus(algorithm));
            case AclCreated(var acl) ->
                    new SecurityImage(credentials, acls.plus(acl), quotas, blockedUsers);
            case AclDeleted(var acl) ->
                    new SecurityImage(credentials, acls.minus(acl), quotas, blockedUsers);
            case UserBlocked(var user) ->
                    new SecurityImage(credentials, acls, quotas, blockedUsers.plus(user));
            case UserUnblocked(var user) ->
                    new SecurityImage(credentials, acls, quotas, blockedUsers.minus(user));
            case QuotaSet(var entity, var key, var value) ->
                    withQuotas(entity, quotasOf(entity).plus(key, value));
            case QuotaRemoved(var entity, var key) ->
                    withQuotas(entity, quotasOf(entity).minus(key));
        };
    }

    /// Returns the records that rebuild this image from an empty one.
    List<SecurityRecord> toRecords() {
        var records = new ArrayList<SecurityRecord>();
        credentials.forEach(
                (user, verifiers) ->
                        verifiers.forEach(
                                (algorithm, verifier) ->
                                        records.add(new CredentialSet(user, algorithm, verifier))));
        acls.forEach(acl -> records.add(new AclCreated(acl)));
        quotas.forEach(
                (entity, values) ->
                        values.forEach(
                                (key, value) -> records.add(new QuotaSet(entity, key, value))));
        blockedUsers.forEach(user -> records.add(new UserBlocked(user)));
        return records;
    }

    private boolean isApplicable(SecurityRecord record) {
        return switch (record) {
            case CredentialSet _, QuotaSet _ -> true;
            case CredentialRemoved(var user, var algorithm) ->
                    credentialsOf(user).containsKey(algorithm);
            case AclCreated(var acl) -> !acls.contains(acl);
            case AclDeleted(var acl) -> acls.contains(acl);
            case UserBlocked(var user) -> !blockedUsers.contains(user);
            case UserUnblocked(var user) -> blockedUsers.contains(user);
            case QuotaRemoved(var entity, var key) -> quotasOf(entity).containsKey(key);
        };
    }

    private SecurityImage withCredentials(
            String user, PSortedMap<ScramAlgorithm, ScramVerifier> verifiers) {
        return new SecurityImage(
                verifiers.isEmpty() ? credentials.minus(user) : credentials.plus(user, verifiers),
                acls,
                quotas,
                blockedUsers);
    }

    private SecurityImage withQuotas(QuotaEntity entity, PSortedMap<QuotaKey, Double> values) {
        return new SecurityImage(
                credentials,
                acls,
                values.isEmpty() ? quotas.minus(entity) : quotas.plus(entity, values),
                blockedUsers);
    }
}
