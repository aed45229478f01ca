// SPDX-License-Identifier: Apache-2.0
/// The parameters and results of requests that list connections or metadata changes. Both the
/// services and their codecs in `wire` use this package, so it must not depend on either.
@NullMarked
package dev.weir.broker.operations.diagnostics.status.model;

import org.jspecify.annotations.NullMarked;
