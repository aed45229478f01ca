// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;

import org.junit.jupiter.api.Test;

import java.util.UUID;

class SessionCookieTest {

    private static final UUID CLUSTER = new UUID(1, 2);

    private static String pair(SessionCookie cookie, String id) {
        return cookie.set(new Headers(), id).replaceFirst(";.*", "");
    }

    /// Two consoles on one host overwrite each other's session cookie, because cookies ignore ports
    /// (OctoPrint/OctoPrint 1479).
    @Test
    void nodesAndClustersOnOneHostReadOnlyTheirOwnCookie() {
        var first = new SessionCookie(CLUSTER, 1, true);
        var second = new SessionCookie(CLUSTER, 11, true);
        var foreign = new SessionCookie(new UUID(1, 3), 1, true);
        var request =
                Headers.of(
                        "Cookie",
                        String.join(
                                "; ",
                                "junk",
                                pair(first, "a"),
                                pair(second, "b"),
                                pair(foreign, "c")));

        assertThat(first.read(request)).containsExactly("a");
        assertThat(second.read(request)).containsExactly("b");
        assertThat(foreign.read(request)).containsExactly("c");
    }

    @Test
    void httpsConsoleIgnoresCookieThatAnotherHostCouldHaveSet() {
        var planted = pair(new SessionCookie(CLUSTER, 1, false), "a");

        assertThat(new SessionCookie(CLUSTER, 1, true).read(Headers.of("Cookie", planted)))
                .isEmpty();
    }

    @Test
    void plainConsoleSetsSecureCookieBehindHttpsProxy() {
        var cookie = new SessionCookie(CLUSTER, 1, false);
        var proxied = cookie.set(Headers.of("Origin", "https://weir.example"), "a");

        assertThat(proxied).startsWith("__Host-").contains("; Secure");
        assertThat(cookie.read(Headers.of("Cookie", proxied))).containsExactly("a");
        assertThat(cookie.set(Headers.of("Origin", "http://10.0.0.1"), "a"))
                .doesNotContain("Secure", "__Host-");
    }
}
