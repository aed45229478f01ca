// SPDX-License-Identifier: Apache-2.0
package dev.weir.outbound;

import java.math.BigInteger;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/// The hosts that are reached without a proxy: the loopback addresses, and the entries of
/// `NO_PROXY`. Names are never resolved, so an address range matches only a URL with an address.
/// Immutable.
final class NoProxyList {

    private static final Pattern SEPARATOR = Pattern.compile("[,\\s]+");
    private static final Pattern WITH_PORT = Pattern.compile("([^:]+|\\[.+]):(\\d{1,5})");
    private static final Pattern RANGE = Pattern.compile("(.+)/(\\d{1,3})");

    private final List<String> entries;

    /// @param value the value of `NO_PROXY`. Other programs read it too and know further forms, so
    ///   an entry of an unknown form is no error. It matches no host.
    NoProxyList(String value) {
        entries =
                SEPARATOR
                        .splitAsStream(value.toLowerCase(Locale.ROOT))
                        .filter(entry -> !entry.isEmpty())
                        .toList();
    }

    /// @param host a name or an address, as in a URL
    boolean contains(String host, int port) {
        var name = withoutFinalDot(host.toLowerCase(Locale.ROOT));
        var address = address(name);
        return name.equals("localhost")
                || address.filter(InetAddress::isLoopbackAddress).isPresent()
                || entries.stream().anyMatch(entry -> matches(entry, name, address, port));
    }

    private static boolean matches(
            String entry, String name, Optional<InetAddress> address, int port) {
        var withPort = WITH_PORT.matcher(entry);
        if (withPort.matches()) {
            return Integer.parseInt(withPort.group(2)) == port
                    && matches(withPort.group(1), name, address, port);
        }
        if (entry.equals("*")) {
            return true;
        }
        if (address.isEmpty()) {
            var domain = withoutFinalDot(entry.replaceFirst("^\\*?\\.", ""));
            return name.equals(domain) || name.endsWith("." + domain);
        }
        var range = RANGE.matcher(entry);
        if (!range.matches()) {
            return address(entry).equals(address);
        }
        int prefixBits = Integer.parseInt(range.group(2));
        return address(range.group(1))
                .filter(network -> sharePrefix(network, address.get(), prefixBits))
                .isPresent();
    }

    private static boolean sharePrefix(InetAddress network, InetAddress address, int prefixBits) {
        var first = network.getAddress();
        var second = address.getAddress();
        return first.length == second.length
                && new BigInteger(1, first).xor(new BigInteger(1, second)).bitLength()
                        <= first.length * Byte.SIZE - prefixBits;
    }

    private static Optional<InetAddress> address(String text) {
        try {
            return Optional.of(InetAddress.ofLiteral(text));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    private static String withoutFinalDot(String name) {
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }
}
