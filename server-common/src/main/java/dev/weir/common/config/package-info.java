// SPDX-License-Identifier: Apache-2.0
/// The keys of the dynamic configuration, with their types, units and defaults. [ConfigKeys] and
/// [GroupConfigKeys] list them. The values are part of the cluster metadata.
@NullMarked
package dev.weir.common.config;

import org.jspecify.annotations.NullMarked;
