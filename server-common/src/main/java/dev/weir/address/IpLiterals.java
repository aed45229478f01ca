// SPDX-License-Identifier: Apache-2.0
package dev.weir.address;

import java.net.InetAddress;
import java.util.Optional;

/// Parses the IP addresses in ACLs and quotas. Stateless.
public final class IpLiterals {

    private IpLiterals() {}

    /// Returns an IP address in the form of [InetAddress#getHostAddress], or empty if the text is
    /// none. Makes no name lookup. Rejects a zone, and the short and zero-padded forms of IPv4, in
    /// which `10.1` is `10.0.0.1`.
    public static Optional<String> canonical(String text) {
        if (text.contains("%")) {
            return Optional.empty();
        }
        try {
            return Optional.of(InetAddress.ofLiteral(text).getHostAddress())
                    .filter(address -> text.contains(":") || address.equals(text));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }
}
