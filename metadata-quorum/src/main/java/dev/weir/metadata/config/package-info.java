// SPDX-License-Identifier: Apache-2.0
/// Defines, validates and resolves dynamic configuration. `ConfigKeys` and `GroupConfigKeys` list
/// the keys, and `ConfigResolver` determines the value in effect for a topic, broker or group.
///
/// This package holds no state. It depends on metadata records and images, and is used by the
/// controller and the brokers.
@NullMarked
package dev.weir.metadata.config;

import org.jspecify.annotations.NullMarked;
