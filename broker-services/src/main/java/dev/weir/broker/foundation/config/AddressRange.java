// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import java.math.BigInteger;
import java.net.InetAddress;

/// A range of IP addresses in CIDR notation (RFC 4632), such as `10.0.0.0/24`. Immutable.
///
/// @param prefixBits the number of leading bits that the addresses have in common with `base`
public record AddressRange(InetAddress base, int prefixBits) {

    public AddressRange {
        if (prefixBits < 0 || prefixBits > bitsOf(base)) {
            throw new IllegalArgumentException(
                    "the prefix length %d is not between 0 and %d"
                            .formatted(prefixBits, bitsOf(base)));
        }
    }

    /// Parses a range or a single address.
    ///
    /// @throws IllegalArgumentException for any other text, including a host name
    static AddressRange parse(String text) {
        var parts = text.split("/", 2);
        var base = InetAddress.ofLiteral(parts[0]);
        return new AddressRange(
                base, parts.length == 1 ? bitsOf(base) : Integer.parseInt(parts[1]));
    }

    /// Returns whether the address is in the range, and of the same IP version.
    public boolean contains(InetAddress address) {
        return bitsOf(address) == bitsOf(base) && prefixOf(address).equals(prefixOf(base));
    }

    private BigInteger prefixOf(InetAddress address) {
        return new BigInteger(1, address.getAddress()).shiftRight(bitsOf(address) - prefixBits);
    }

    private static int bitsOf(InetAddress address) {
        return address.getAddress().length * Byte.SIZE;
    }

    @Override
    public String toString() {
        return base.getHostAddress() + "/" + prefixBits;
    }
}
