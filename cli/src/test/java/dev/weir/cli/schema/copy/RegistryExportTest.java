// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.SchemaSettings;
import dev.weir.api.v1.SchemaVersion;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests the order of an export's versions, and how it keeps the versions of an earlier export.
class RegistryExportTest {
    private static SchemaVersion version(
            String subject, int number, int id, SchemaVersion... references) {
        var version = SchemaVersion.newBuilder().setSubject(subject).setVersion(number).setId(id);
        var definition = version.getDefinitionBuilder();
        for (var each : references) {
            definition
                    .addReferencesBuilder()
                    .setSubject(each.getSubject())
                    .setVersion(each.getVersion());
        }
        return version.build();
    }

    private static SchemaVersion deleted(SchemaVersion version) {
        return version.toBuilder().setDeleted(true).build();
    }

    private static RegistryExport export(SchemaVersion... versions) {
        return new RegistryExport(List.of(versions), Map.of(), 0);
    }

    @Test
    void ordersReferencesFirstAndReadsThoseThatTheListingMissed() {
        var missed = version("c", 1, 3);
        var money = version("b", 1, 2, missed);
        var order = version("a", 1, 1, missed, money);
        var collector = new VersionCollector();
        collector.add(order);
        collector.add(money);

        assertThat(collector.inDependencyOrder(_ -> Optional.of(missed)))
                .containsExactly(missed, money, order);
    }

    @Test
    void toleratesCyclicAndDanglingReferences() {
        var broken = version("a", 1, 1, version("a", 1, 1), version("gone", 1, 2));
        var collector = new VersionCollector();
        collector.add(broken);

        assertThat(collector.inDependencyOrder(_ -> Optional.empty())).containsExactly(broken);
    }

    @Test
    void staleExportDeletesNothingFromAnEarlierOne() {
        var first = version("a", 1, 1);
        var earlier =
                new RegistryExport(
                        List.of(first, version("a", 2, 2), deleted(version("a", 3, 3))),
                        Map.of("b", SchemaSettings.newBuilder().setAlias("a").build()),
                        100);

        assertThat(export(first).withMissingPartsOf(earlier)).isEqualTo(earlier);
        assertThat(RegistryExport.EMPTY.withMissingPartsOf(earlier)).isEqualTo(earlier);
    }

    @Test
    void removedVersionAndItsReferencesMoveWheneverItsNumberIsReused() {
        var money = version("money", 1, 1);
        var current = export(version("money", 1, 3));
        var merged = current.withRemovedVersionsOf(export(money, version("order", 1, 2, money)));
        assertThat(current.withRemovedVersionsOf(merged)).isEqualTo(merged);

        var later =
                export(version("money", 1, 3), version("money", 2, 4))
                        .withRemovedVersionsOf(merged);

        var moved = deleted(version("money", 3, 1));
        assertThat(later.versions())
                .hasSize(4)
                .endsWith(moved, deleted(version("order", 1, 2, moved)));
    }
}
