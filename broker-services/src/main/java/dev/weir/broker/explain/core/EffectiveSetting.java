// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.metadata.config.ConfigResolver;

import java.util.Locale;

/// A setting that decided something.
///
/// @param source where the value comes from
public record EffectiveSetting(String name, String value, ConfigResolver.Source source) {

    /// As in a sentence.
    String text() {
        return name + "=" + value + " (" + source.name().toLowerCase(Locale.ROOT) + ")";
    }
}
