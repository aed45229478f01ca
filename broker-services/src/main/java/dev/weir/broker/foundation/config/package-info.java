// SPDX-License-Identifier: Apache-2.0
/// A node's static configuration. [BrokerConfigKey] declares the typed keys, [ConfigFile] parses
/// the file, and [BrokerConfig] validates and holds the values. `docs/reference/configuration.md`
/// is generated from the key declarations.
///
/// This package has no mutable state. It must not depend on gRPC, the log engine or partitions, and
/// uses only the list of dynamic keys from the metadata module.
@NullMarked
package dev.weir.broker.foundation.config;

import org.jspecify.annotations.NullMarked;
