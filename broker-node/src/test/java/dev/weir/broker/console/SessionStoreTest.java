// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.security.Principal;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;

class SessionStoreTest {

    private static final Principal ALICE = new Principal.User("alice");

    private long nowMs;
    private boolean areCredentialsValid = true;
    private final SessionStore store =
            new SessionStore(100, 1_000, Clock.of(() -> nowMs * 1_000_000, () -> 0));

    private SessionStore.Session create(Principal principal) {
        return store.create(principal, () -> areCredentialsValid).orElseThrow();
    }

    @Test
    void lookupDoesNotExtendIdleSession() {
        var session = create(ALICE);

        nowMs = 99;
        assertThat(store.find(session.id())).contains(session);
        nowMs = 100;
        session.touch();

        assertThat(store.find(session.id())).isEmpty();
    }

    @Test
    void sessionInUseEndsAfterItsLifetime() {
        var session = create(ALICE);

        for (nowMs = 0; nowMs < 1_000; nowMs += 50) {
            session.touch();
            assertThat(session.isValid()).isTrue();
        }

        assertThat(session.isValid()).isFalse();
    }

    @Test
    void sessionEndsForGoodWithItsCredentials() {
        var session = create(ALICE);

        areCredentialsValid = false;
        assertThat(session.isValid()).isFalse();
        areCredentialsValid = true;

        assertThat(store.find(session.id())).isEmpty();
    }

    @Test
    void furtherLoginEndsOnlyTheUsersLeastRecentlyUsedSession() {
        var other = create(new Principal.SuperUser("alice"));
        var sessions = new ArrayList<SessionStore.Session>();
        for (int i = 0; i < SessionStore.MAX_SESSIONS_PER_USER; i++, nowMs++) {
            sessions.add(create(ALICE));
        }
        sessions.getFirst().touch();

        create(ALICE);

        assertThat(sessions).filteredOn(each -> !each.isValid()).containsExactly(sessions.get(1));
        assertThat(other.isValid()).isTrue();
    }

    @Test
    void fullStoreRejectsLoginsUntilSessionsExpire() {
        for (int i = 0; i < SessionStore.MAX_SESSIONS; i++) {
            create(new Principal.User("user-" + i));
        }

        assertThat(store.create(ALICE, () -> true)).isEmpty();
        nowMs = 100;
        assertThat(store.create(ALICE, () -> true)).isPresent();
    }
}
