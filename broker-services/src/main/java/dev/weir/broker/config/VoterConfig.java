// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.config;

import org.jspecify.annotations.Nullable;

import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A member of the metadata quorum as configuration names it: `ID@HOST:PORT:DIRECTORY_ID`.
///
/// @param nodeId the node's `node.id`
/// @param address where the other members reach its quorum port
/// @param directoryId what `weir format` gave its metadata directory, so that a replaced disk is
///   another voter; null only for the sole voter of a quorum of one
public record VoterConfig(int nodeId, HostPort address, @Nullable UUID directoryId) {

    private static final String FORMAT = "ID@HOST:PORT:DIRECTORY_ID";
    private static final Pattern DIRECTORY =
            Pattern.compile("^(.*):([0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})$");

    /// Refuses an id that no node has.
    public VoterConfig {
        if (nodeId < 1) {
            throw new IllegalArgumentException("a voter is written " + FORMAT + ", ID at least 1");
        }
    }

    /// Reads `ID@HOST:PORT:DIRECTORY_ID`, or `ID@HOST:PORT`.
    ///
    /// @throws IllegalArgumentException with the reason, when it is neither
    public static VoterConfig parse(String text) {
        var at = text.indexOf('@');
        if (at < 0) {
            throw new IllegalArgumentException("a voter is written " + FORMAT);
        }
        int nodeId;
        try {
            nodeId = Integer.parseInt(text.substring(0, at));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("a voter is written " + FORMAT + ", ID a number", e);
        }
        var endpoint = text.substring(at + 1);
        Matcher directory = DIRECTORY.matcher(endpoint);
        return directory.matches()
                ? new VoterConfig(
                        nodeId,
                        HostPort.parse(directory.group(1)),
                        UUID.fromString(directory.group(2)))
                : new VoterConfig(nodeId, HostPort.parse(endpoint), null);
    }

    /// As [#parse] reads it.
    @Override
    public String toString() {
        var endpoint = nodeId + "@" + address;
        return directoryId == null ? endpoint : endpoint + ":" + directoryId;
    }
}
