// SPDX-License-Identifier: Apache-2.0

/// The counters that producers and consumers update and that `ClientMetrics` exports. Both the API
/// and the implementation use this package, so it depends on neither.
@NullMarked
package dev.weir.client.internal.stats;

import org.jspecify.annotations.NullMarked;
