// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.voters.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.MetadataRecord;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Tests that [VoterSelection] proposes live nodes in different racks as the voters of the metadata
/// quorum, and keeps the current voters where possible.
class VoterSelectionTest {

    /// @param racks one letter for each node; upper case if the node is fenced, `-` for no rack
    private static BrokersImage brokers(String racks) {
        var records = new ArrayList<MetadataRecord>();
        for (int id = 1; id <= racks.length(); id++) {
            char letter = racks.charAt(id - 1);
            var address = new Endpoint("10.0.0." + id, 9400);
            var rack = String.valueOf(Character.toLowerCase(letter));
            records.add(
                    new BrokerRegistered(
                            new BrokerRegistration(
                                    id,
                                    new UUID(1, id),
                                    id,
                                    address,
                                    address,
                                    letter == '-' ? Optional.empty() : Optional.of(rack),
                                    List.of(new UUID(2, id)),
                                    1,
                                    3)));
            if (!Character.isUpperCase(letter)) {
                records.add(new BrokerUnfenced(id, id));
            }
        }
        return ClusterImage.EMPTY.with(records).brokers();
    }

    private static List<Integer> nodes(String digits) {
        return digits.chars().mapToObj(digit -> digit - '0').toList();
    }

    @ParameterizedTest
    @CsvSource({
        "aabbcc, 123, 135",
        "aabbcc, 246, ''",
        "aabbcc, 4, 145",
        "aabbCc, 123, 136",
        "aabbCC, 123, ''",
        "aabb, 123, ''",
        "aabb, 1, 123",
        "aabbcc, 1235, 135",
        "aaabbc, 12345, 12456",
        "aaabc, 12345, 145",
        "----, 24, 124",
        "----, 1234, ''",
        "--, 1, ''"
    })
    void proposesLiveNodesInDistinctRacksAndKeepsVoters(
            String racks, String voters, String expected) {
        assertThat(VoterSelection.propose(brokers(racks), nodes(voters)).orElse(List.of()))
                .isEqualTo(nodes(expected));
    }

    @Test
    void warnsOnlyAboutRacks() {
        assertThat(VoterSelection.rackWarning(brokers("aabc"), nodes("123")).orElseThrow())
                .contains("2 of 3 voters are in rack a", "weir cluster voters 1,3,4");
        assertThat(VoterSelection.rackWarning(brokers("aabc"), nodes("1"))).isEmpty();
    }
}
