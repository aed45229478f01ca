// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// One thing that explains why something is as it is. Immutable.
///
/// @param nodes whom it is about; may be empty
/// @param cause why, on one line
/// @param advice what to do, on one line; empty: nothing
/// @param command a command line that does it; empty: there is none
/// @param settings that decided it
/// @param measures its numbers, for programs
public record Finding(
        FindingCode code,
        List<Integer> nodes,
        String cause,
        String advice,
        String command,
        List<EffectiveSetting> settings,
        Map<Measure, Long> measures) {

    /// What a number says.
    public enum Measure {
        /// How many records it is about.
        RECORDS,
        /// Where something ends or goes on; see the code.
        OFFSET,
        /// For how long it has been so, in milliseconds.
        DURATION_MS,
        /// How many replicas have to be in sync.
        REPLICAS_NEEDED
    }

    /// Copies.
    public Finding {
        nodes = List.copyOf(nodes);
        settings = List.copyOf(settings);
        measures = Map.copyOf(measures);
    }

    static Finding of(FindingCode code, Collection<Integer> nodes, String cause) {
        return new Finding(code, List.copyOf(nodes), cause, "", "", List.of(), Map.of());
    }

    /// The same with what to do.
    Finding withAdvice(String newAdvice) {
        return new Finding(code, nodes, cause, newAdvice, command, settings, measures);
    }

    /// The same with the command that does it.
    Finding withCommand(String newCommand) {
        return new Finding(code, nodes, cause, advice, newCommand, settings, measures);
    }

    /// The same with what decided it.
    Finding withSettings(List<EffectiveSetting> newSettings) {
        return new Finding(code, nodes, cause, advice, command, newSettings, measures);
    }

    /// The same with one more number.
    Finding withMeasure(Measure measure, long value) {
        var extended = new EnumMap<Measure, Long>(Measure.class);
        extended.putAll(measures);
        extended.put(measure, value);
        return new Finding(code, nodes, cause, advice, command, settings, extended);
    }
}
