// SPDX-License-Identifier: Apache-2.0
/// The interface through which `benchmarks/compare` uses a client library. It depends only on the
/// JDK, so that Kafka's and Weir's libraries can have separate class loaders.
@NullMarked
package dev.weir.compare.clients;

import org.jspecify.annotations.NullMarked;
