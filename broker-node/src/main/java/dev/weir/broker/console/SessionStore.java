// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import dev.weir.broker.foundation.security.Principal;
import dev.weir.time.Clock;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// The sessions of the browsers that have signed in to this node's console. They exist only in
/// memory. Nothing runs in the background: expiry is checked on use. Thread-safe.
final class SessionStore {

    static final int MAX_SESSIONS = 1_024;

    /// A further login ends the user's least recently used session, so that one user cannot fill
    /// the store.
    static final int MAX_SESSIONS_PER_USER = 32;

    private static final int ID_BYTES = 32;

    private final SecureRandom random = new SecureRandom();
    private final Map<String, Session> sessions = new HashMap<>();
    private final long idleMs;
    private final long lifetimeMs;
    private final Clock clock;

    /// @param idleMs the time without [Session#touch] after which a session ends
    /// @param lifetimeMs the time after which a session ends regardless of its use
    SessionStore(long idleMs, long lifetimeMs, Clock clock) {
        this.idleMs = idleMs;
        this.lifetimeMs = lifetimeMs;
        this.clock = clock;
    }

    /// One login of a browser. Once it has ended, it never becomes valid again.
    final class Session {
        private final String id;
        private final Principal principal;
        private final BooleanSupplier areCredentialsValid;
        private final long createdMs = clock.monotonicMs();
        private long usedMs = createdMs;
        private boolean hasEnded;

        private Session(String id, Principal principal, BooleanSupplier areCredentialsValid) {
            this.id = id;
            this.principal = principal;
            this.areCredentialsValid = areCredentialsValid;
        }

        /// Returns the secret that the browser presents.
        String id() {
            return id;
        }

        Principal principal() {
            return principal;
        }

        synchronized boolean isValid() {
            long nowMs = clock.monotonicMs();
            hasEnded =
                    hasEnded
                            || nowMs - usedMs >= idleMs
                            || nowMs - createdMs >= lifetimeMs
                            || !areCredentialsValid.getAsBoolean();
            return !hasEnded;
        }

        /// Restarts the idle timeout.
        synchronized void touch() {
            if (isValid()) {
                usedMs = clock.monotonicMs();
            }
        }

        synchronized void end() {
            hasEnded = true;
        }

        private synchronized long usedMs() {
            return usedMs;
        }
    }

    /// Starts a session with a new random id.
    ///
    /// @param areCredentialsValid whether the credentials of the login would still be accepted;
    ///   must not block
    /// @return empty if the store is full
    synchronized Optional<Session> create(
            Principal principal, BooleanSupplier areCredentialsValid) {
        sessions.values().removeIf(session -> !session.isValid());
        var own =
                sessions.values().stream()
                        .filter(each -> each.principal.equals(principal))
                        .toList();
        if (own.size() >= MAX_SESSIONS_PER_USER) {
            var oldest = Collections.min(own, Comparator.comparingLong(Session::usedMs));
            oldest.end();
            sessions.remove(oldest.id);
        }
        if (sessions.size() >= MAX_SESSIONS) {
            return Optional.empty();
        }
        var bytes = new byte[ID_BYTES];
        random.nextBytes(bytes);
        var id = Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
        var session = new Session(id, principal, areCredentialsValid);
        sessions.put(id, session);
        return Optional.of(session);
    }

    /// Returns the session with this id, unless it has ended.
    synchronized Optional<Session> find(String id) {
        return Optional.ofNullable(sessions.get(id)).filter(Session::isValid);
    }
}
