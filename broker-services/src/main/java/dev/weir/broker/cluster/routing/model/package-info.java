// SPDX-License-Identifier: Apache-2.0
/// The targets of routed requests, the start positions of reads, and partition counts. Both the
/// services and their codecs in `wire` use this package, so it must not depend on either.
@NullMarked
package dev.weir.broker.cluster.routing.model;

import org.jspecify.annotations.NullMarked;
