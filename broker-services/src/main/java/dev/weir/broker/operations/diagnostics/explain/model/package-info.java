// SPDX-License-Identifier: Apache-2.0
/// The results of explaining a partition or a consumer group. Both the services and their codecs in
/// `wire` use this package, so it must not depend on either.
@NullMarked
package dev.weir.broker.operations.diagnostics.explain.model;

import org.jspecify.annotations.NullMarked;
