// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

/// The ways in which a client presents its credentials.
public enum Mechanism {
    /// The client presented no credentials, or named an unknown mechanism.
    NONE("none"),
    CERTIFICATE("certificate"),
    /// SASL, RFC 7677.
    SCRAM_SHA_256("SCRAM-SHA-256"),
    SCRAM_SHA_512("SCRAM-SHA-512"),
    /// SASL, RFC 4616.
    PLAIN("PLAIN"),
    /// SASL, RFC 7628.
    OAUTHBEARER("OAUTHBEARER"),
    /// HTTP, RFC 7617.
    BASIC("Basic"),
    /// HTTP, RFC 6750.
    BEARER("Bearer");

    private final String label;

    Mechanism(String label) {
        this.label = label;
    }

    /// Returns the name in the protocol, the audit log and metrics.
    public String label() {
        return label;
    }
}
