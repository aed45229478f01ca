// SPDX-License-Identifier: Apache-2.0
package dev.weir.address;

import org.jspecify.annotations.Nullable;

import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// One entry of `quorum.voters`: a voter of the metadata quorum, written as
/// `ID@HOST:PORT:DIRECTORY_ID`.
///
/// @param nodeId the voter's `node.id`
/// @param address the address at which the other voters reach its quorum listener
/// @param directoryId the ID that `weir format` gave its metadata directory, so that a node with a
///   replaced disk counts as a different voter; may be `null` only in a single-voter quorum
public record VoterConfig(int nodeId, HostPort address, @Nullable UUID directoryId) {

    private static final String FORMAT = "ID@HOST:PORT:DIRECTORY_ID";
    private static final Pattern DIRECTORY =
            Pattern.compile("^(.*):([0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})$");

    /// Validates the node ID.
    ///
    /// @throws IllegalArgumentException if it is less than 1
    public VoterConfig {
        if (nodeId < 1) {
            throw new IllegalArgumentException(
                    "a voter must have the form " + FORMAT + ", with an ID of at least 1");
        }
    }

    /// Parses `ID@HOST:PORT:DIRECTORY_ID` or `ID@HOST:PORT`.
    ///
    /// @throws IllegalArgumentException with the reason, if the text is invalid
    public static VoterConfig parse(String text) {
        var at = text.indexOf('@');
        if (at < 0) {
            throw new IllegalArgumentException("a voter must have the form " + FORMAT);
        }
        int nodeId;
        try {
            nodeId = Integer.parseInt(text.substring(0, at));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "a voter must have the form " + FORMAT + ", with a numeric ID", e);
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

    /// Returns the entry in the format that [#parse] accepts.
    @Override
    public String toString() {
        var endpoint = nodeId + "@" + address;
        return directoryId == null ? endpoint : endpoint + ":" + directoryId;
    }
}
