// SPDX-License-Identifier: Apache-2.0
/// The parameters and results of storage, quarantine and salvage requests. Both the services and
/// their codecs in `wire` use this package, so it must not depend on either.
@NullMarked
package dev.weir.broker.service.admin.model;

import org.jspecify.annotations.NullMarked;
