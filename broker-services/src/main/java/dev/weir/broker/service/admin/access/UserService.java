// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.access;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.DeniedResource;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.access.SecurityCommandSubmitter.ItemType;
import dev.weir.common.config.Secret;
import dev.weir.common.security.Acl;
import dev.weir.common.security.ScramAlgorithm;
import dev.weir.common.security.ScramVerifier;
import dev.weir.common.security.SecurityValidator;
import dev.weir.common.security.UserChange;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;
import dev.weir.time.Clock;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// Manages the users that log in with a password. Changes require `ALTER` on the cluster, and
/// listing requires `DESCRIBE`, as in Kafka. A change completes when this node has applied it.
/// Thread-safe.
///
/// A password is converted to SCRAM verifiers here, and is neither stored nor passed on. No method
/// returns a verifier. Every method throws [ApiException] if it rejects the whole request.
public final class UserService {
    /// The length of the longest password, in UTF-16 code units.
    public static final int MAX_PASSWORD_LENGTH = 1_024;

    private static final ItemType<UserChange> CHANGES =
            new ItemType<>(SecurityValidator::userChange, (_, _) -> 0, SecurityCommand.MAX_ITEMS);

    /// The minimum time between two checks of a user's password, which limits guessing.
    private static final long PASSWORD_CHECK_INTERVAL_MS = 1_000;

    /// The monotonic time of each check within that interval, by user.
    private final Map<String, Long> recentChecks = new ConcurrentHashMap<>();

    private final AccessControl access;
    private final SecurityCommandSubmitter commands;
    private final boolean isEnforced;

    /// A user and the iteration count of each of its verifiers.
    public record UserInfo(String name, SortedMap<ScramAlgorithm, Integer> iterations) {}

    /// The result of deleting a user.
    ///
    /// @param remainingAcls the number of ACLs that still name the user
    public record Deleted(int remainingAcls, long metadataOffset) {}

    /// The identity of a caller.
    ///
    /// @param isSuperUser whether ACLs do not apply to the caller
    /// @param isEnforced whether this node refuses clients without credentials
    public record Identity(
            String name, boolean isAuthenticated, boolean isSuperUser, boolean isEnforced) {}

    /// @param isEnforced whether this node refuses clients without credentials
    public UserService(
            AccessControl access, SecurityCommandSubmitter commands, boolean isEnforced) {
        this.access = access;
        this.commands = commands;
        this.isEnforced = isEnforced;
    }

    /// Returns the verifier for a password that the client has salted, as Kafka's clients do
    /// (KIP-554). [#alter] validates the salt and the iteration count.
    ///
    /// @return empty if `saltedPassword` does not have the size of the algorithm's hash
    public static Optional<ScramVerifier> verifierOf(
            ScramAlgorithm algorithm, byte[] salt, int iterations, byte[] saltedPassword) {
        return saltedPassword.length == algorithm.keyBytes()
                ? Optional.of(
                        ScramVerifiers.ofSaltedPassword(
                                algorithm, salt, iterations, saltedPassword))
                : Optional.empty();
    }

    /// Returns the caller's identity. Requires no permission.
    public Identity identify(RequestContext caller) {
        var principal = caller.principal();
        return new Identity(
                principal.name(),
                !principal.equals(Principal.ANONYMOUS),
                !(principal instanceof Principal.User),
                isEnforced);
    }

    /// Creates a user with verifiers for all mechanisms, and returns the metadata offset. Fails
    /// with `USER_EXISTS`. Computes for milliseconds, so it must not be called on an event loop.
    public CompletionStage<Long> create(
            String name, Secret<String> password, RequestContext caller) {
        return storePassword(name, password, UserChange.Kind.CREATE, caller);
    }

    /// Like [#create], for an existing user. Fails with `UNKNOWN_USER`.
    public CompletionStage<Long> setPassword(
            String name, Secret<String> password, RequestContext caller) {
        return storePassword(name, password, UserChange.Kind.REPLACE, caller);
    }

    /// Replaces the caller's own password, which needs no permission. Computes for milliseconds.
    /// Fails with `ACL_DENIED` unless `name` is the caller and `current` its password, with
    /// `QUOTA_EXCEEDED` within a second of the user's last attempt, and with `INVALID_REQUEST` if
    /// another change of the password comes first.
    public CompletionStage<Long> changeOwnPassword(
            String name, Secret<String> current, Secret<String> password, RequestContext caller) {
        var image = commands.image();
        var stored = image.security().credentialsOf(name);
        if (!caller.principal().equals(new Principal.User(name)) || stored.isEmpty()) {
            throw access.deny(caller, "change a password that is not its own", DeniedResource.USER);
        }
        requireValid(current.reveal(), "current_password");
        requireValid(password.reveal(), "password");
        admitPasswordCheck(name);
        for (var entry : stored.entrySet()) {
            if (ScramVerifiers.matches(entry.getKey(), entry.getValue(), current.reveal())) {
                // The salt keeps this request from undoing a reset by an administrator.
                var change =
                        new UserChange(
                                name,
                                UserChange.Kind.REPLACE,
                                verifiersOf(password.reveal()),
                                new TreeSet<>(),
                                UserChange.saltOf(entry.getValue()));
                return commands.submitAll(
                                List.of(change), CHANGES, SecurityCommand.AlterUsers::new, caller)
                        .thenApply(ItemOutcomes::requireSuccess);
            }
        }
        throw access.deny(
                caller,
                "change its password, because the current password is wrong",
                DeniedResource.USER);
    }

    private void admitPasswordCheck(String user) {
        long nowMs = Clock.SYSTEM.monotonicMs();
        recentChecks.values().removeIf(atMs -> nowMs - atMs >= PASSWORD_CHECK_INTERVAL_MS);
        if (recentChecks.putIfAbsent(user, nowMs) != null) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.QUOTA_EXCEEDED,
                            "a user can try to change its password once per second; retry"));
        }
    }

    /// Deletes all verifiers of a user, but not its ACLs and quotas. Fails with `UNKNOWN_USER`.
    public CompletionStage<Deleted> delete(String name, RequestContext caller) {
        var outcomes = alter(List.of(UserChange.deletion(name)), caller);
        var principal = Acl.USER_PREFIX + name;
        long remaining =
                commands.image().security().acls().stream()
                        .filter(acl -> acl.principal().equals(principal))
                        .count();
        return outcomes.thenApply(done -> new Deleted((int) remaining, done.requireSuccess()));
    }

    /// Applies each change atomically, in order. A change fails with `INVALID_REQUEST`,
    /// `USER_EXISTS`, or `UNKNOWN_USER`, which includes the removal of a verifier that does not
    /// exist.
    public CompletionStage<ItemOutcomes> alter(List<UserChange> changes, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        return commands.submitAll(changes, CHANGES, SecurityCommand.AlterUsers::new, caller);
    }

    /// Returns the users, sorted by name.
    ///
    /// @param after the name after which the list begins; empty for all users
    public Stream<UserInfo> list(String after, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return commands.image().security().credentials().tailMap(after, false).entrySet().stream()
                .map(entry -> info(entry.getKey(), entry.getValue()));
    }

    /// Returns the named users, in order. An unknown user has no iteration counts.
    public List<UserInfo> describe(List<String> names, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var security = commands.image().security();
        return names.stream().map(name -> info(name, security.credentialsOf(name))).toList();
    }

    private CompletionStage<Long> storePassword(
            String name, Secret<String> password, UserChange.Kind kind, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        requireValid(password.reveal(), "password");
        var verifiers = verifiersOf(password.reveal());
        return alter(List.of(new UserChange(name, kind, verifiers, new TreeSet<>())), caller)
                .thenApply(ItemOutcomes::requireSuccess);
    }

    private static void requireValid(String text, String field) {
        if (text.isEmpty()
                || text.length() > MAX_PASSWORD_LENGTH
                || text.chars().anyMatch(Character::isISOControl)) {
            throw new ApiException(
                    ApiError.badField(
                            field,
                            "must have 1 to "
                                    + MAX_PASSWORD_LENGTH
                                    + " characters, and no control characters such as a line"
                                    + " break"));
        }
    }

    private static SortedMap<ScramAlgorithm, ScramVerifier> verifiersOf(String text) {
        var verifiers = new TreeMap<ScramAlgorithm, ScramVerifier>();
        for (var algorithm : ScramAlgorithm.values()) {
            verifiers.put(algorithm, ScramVerifiers.ofPassword(algorithm, text));
        }
        return verifiers;
    }

    private static UserInfo info(String name, Map<ScramAlgorithm, ScramVerifier> verifiers) {
        var iterations = new TreeMap<ScramAlgorithm, Integer>();
        verifiers.forEach(
                (algorithm, verifier) -> iterations.put(algorithm, verifier.iterations()));
        return new UserInfo(name, iterations);
    }
}
