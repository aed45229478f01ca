// SPDX-License-Identifier: Apache-2.0
/// What the cluster calls its parts: topics, addresses, whose a setting is.
@NullMarked
package dev.weir.metadata.common;

import org.jspecify.annotations.NullMarked;
