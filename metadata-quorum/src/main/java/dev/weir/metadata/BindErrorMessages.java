// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata;

import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;

/// Builds the error message, with a remedy, for a listener that failed to bind its address. Shared
/// by all listeners of a node.
public final class BindErrorMessages {

    private BindErrorMessages() {}

    /// Returns the cause of a failed `bind` and the matching remedy, in one line.
    ///
    /// Java reports most of these errors only as text, which differs between the JDK and Netty.
    ///
    /// @param host the configured host, without brackets
    public static String describe(String host, Throwable failure) {
        var root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        // Netty's prefix names the system call and the error number, which add nothing.
        var message =
                root.getMessage() == null
                        ? root.toString()
                        : root.getMessage().replaceFirst("^bind\\(.*\\) failed.*?: ", "");
        if (root instanceof UnknownHostException
                || root instanceof UnresolvedAddressException
                || message.contains("Unresolved address")) {
            return "the host name "
                    + host
                    + " cannot be resolved: correct it, or add it to DNS or /etc/hosts";
        }
        return message + remedy(host, message);
    }

    private static String remedy(String host, String message) {
        if (message.contains("in use")) {
            return ": stop the process that uses the port, or choose another port";
        }
        if (message.contains("Cannot assign") || message.contains("Address not available")) {
            return ": "
                    + host
                    + " is not an address of this host; use one that 'ip address' lists. Behind"
                    + " NAT or in a container, listen on 0.0.0.0 and advertise the public address";
        }
        if (message.contains("Permission denied")) {
            return ": use a port above 1023, or grant the process CAP_NET_BIND_SERVICE";
        }
        if (message.contains("family") || message.contains("Unsupported address type")) {
            return ": enable IPv6 on this host, or use an IPv4 address";
        }
        return "";
    }
}
