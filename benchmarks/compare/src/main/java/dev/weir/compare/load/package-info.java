// SPDX-License-Identifier: Apache-2.0
/// Load generators for the benchmarks, most of which run as separate processes. The
/// `Kafka*LoadGenerator` classes use Kafka's Java clients; [BaselineServer] and [BaselineClient]
/// form the minimal baseline that Weir is compared with.
@NullMarked
package dev.weir.compare.load;

import org.jspecify.annotations.NullMarked;
