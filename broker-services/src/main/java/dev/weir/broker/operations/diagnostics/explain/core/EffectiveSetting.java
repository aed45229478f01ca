// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.metadata.config.ConfigResolver;

import java.util.Locale;

/// A configuration key, with its effective value and source, that is cited in a [Finding] as part
/// of the explanation.
///
/// @param source the level at which the value is set
public record EffectiveSetting(String name, String value, ConfigResolver.Source source) {

    /// Returns the setting as `name=value (source)`.
    String text() {
        return name + "=" + value + " (" + source.name().toLowerCase(Locale.ROOT) + ")";
    }
}
