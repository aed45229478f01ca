// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.problem.core.HealthCode;

import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// One diagnosis that `weir explain` reports about a partition, record or consumer group: a code, a
/// cause and an optional remedy. Immutable.
///
/// @param nodes the IDs of the nodes involved; may be empty
/// @param cause a one-line explanation
/// @param advice a one-line remedy; empty if there is none
/// @param command a command line for the remedy or for further diagnosis; empty if there is none
/// @param settings the configuration values that contributed to the finding
/// @param measures machine-readable numbers from the explanation
public record Finding(
        HealthCode code,
        List<Integer> nodes,
        String cause,
        String advice,
        String command,
        List<EffectiveSetting> settings,
        Map<Measure, Long> measures) {

    /// The meaning of a number in a finding.
    public enum Measure {
        /// The number of affected records.
        RECORDS,
        /// An offset, whose meaning depends on the finding's code.
        OFFSET,
        /// A duration in milliseconds, either elapsed or remaining, depending on the finding's
        /// code.
        DURATION_MS,
        /// The number of replicas that must be in sync.
        REPLICAS_NEEDED
    }

    /// Copies the collections.
    public Finding {
        nodes = List.copyOf(nodes);
        settings = List.copyOf(settings);
        measures = Map.copyOf(measures);
    }

    static Finding of(HealthCode code, Collection<Integer> nodes, String cause) {
        return new Finding(code, List.copyOf(nodes), cause, "", "", List.of(), Map.of());
    }

    /// Returns a copy with the given remedy.
    Finding withAdvice(String newAdvice) {
        return new Finding(code, nodes, cause, newAdvice, command, settings, measures);
    }

    /// Returns a copy with the given command line.
    Finding withCommand(String newCommand) {
        return new Finding(code, nodes, cause, advice, newCommand, settings, measures);
    }

    /// Returns a copy with the given settings.
    Finding withSettings(List<EffectiveSetting> newSettings) {
        return new Finding(code, nodes, cause, advice, command, newSettings, measures);
    }

    /// Returns a copy with an additional measure.
    Finding withMeasure(Measure measure, long value) {
        var extended = new EnumMap<Measure, Long>(Measure.class);
        extended.putAll(measures);
        extended.put(measure, value);
        return new Finding(code, nodes, cause, advice, command, settings, extended);
    }
}
