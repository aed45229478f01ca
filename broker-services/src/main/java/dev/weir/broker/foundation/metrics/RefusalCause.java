// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import java.util.Locale;

/// The reason why a listener refused or closed a connection.
public enum RefusalCause {
    PLAINTEXT("it does not use TLS, which this listener requires"),
    TLS_NOT_ENABLED("it uses TLS, but tls.dir is not set on this node"),
    /// Not logged, because liveness probes and port checks do this all the time.
    CLOSED_BY_PEER("the peer closed it before the TLS handshake was complete"),
    HANDSHAKE_TIMEOUT("the TLS handshake took longer than tls.handshake.timeout.ms"),
    HANDSHAKE_LIMIT(
            "too many TLS handshakes are in progress (tls.handshakes.max,"
                    + " tls.handshakes.max.per.ip)"),
    HANDSHAKE_FAILED("the TLS handshake failed"),
    REJECTED_BY_PEER(
            "the peer aborted the TLS handshake, probably because it does not trust this node's"
                    + " certificate"),
    CERTIFICATE_MISSING("the peer presented no certificate, which this listener requires"),
    CERTIFICATE_UNTRUSTED("the peer's certificate is not a client certificate issued by ca.crt"),
    CERTIFICATE_EXPIRED("the peer's certificate has expired"),
    CERTIFICATE_NOT_YET_VALID("the peer's certificate is not valid yet"),
    CERTIFICATE_NOT_NODE("the peer's certificate is not a node's, which this listener requires"),
    WRONG_NODE("the peer claims to be a node other than the one in its certificate"),
    INVALID_RECORD("the peer sent invalid TLS data after the handshake"),
    CONNECTION_LIMIT(
            "the listener or the user has too many connections; see 'weir cluster limits', and"
                    + " increase max.connections, ulimit -n or WEIR_HEAP (HTTP listeners accept"
                    + " 1,024)"),
    /// Not logged, because health probes that keep their connections cause this all the time.
    LOGIN_TIMEOUT("the peer did not log in within 10 seconds"),
    UNAUTHENTICATED_LIMIT("too many connections have not logged in, and a newer one replaced it"),
    UNAUTHENTICATED_TRAFFIC("the peer sent more than is allowed before a login"),
    ADDRESS_LIMIT("its address has too many connections (max.connections.per.ip)"),
    CONNECTION_RATE("its address opens connections too often (quota connection_creation_rate)"),
    PROXY_HEADER(
            "its address is in proxy.protocol.trusted.addresses, but it sent no valid PROXY"
                    + " protocol header in time"),
    RESET_FLOOD("the peer reset too many HTTP/2 streams"),
    PING_FLOOD("the peer sent too many HTTP/2 pings"),
    FRAME_FLOOD("the peer sent too many HTTP/2 frames that carry no request"),
    HEADER_FLOOD("the peer sent HTTP/2 headers that are too large or in too many frames"),
    PROTOCOL_ERROR("the peer violated the HTTP/2 protocol"),
    SLOW_REQUEST("the peer sends its request too slowly"),
    KEY_UPDATE_FLOOD("the peer sent too many TLS key updates or other records without data");

    private final String description;

    RefusalCause(String description) {
        this.description = description;
    }

    /// Returns the value of the `cause` label.
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /// Returns a clause that completes "Refused a connection because".
    public String description() {
        return description;
    }
}
