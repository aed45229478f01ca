// SPDX-License-Identifier: Apache-2.0
/// What the cluster calls its parts: topics, addresses, whose a setting is.
@NullMarked
package dev.weir.metadata.name;

import org.jspecify.annotations.NullMarked;
