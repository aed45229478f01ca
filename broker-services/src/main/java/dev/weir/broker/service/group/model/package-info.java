// SPDX-License-Identifier: Apache-2.0
/// The requests, results and errors of the group services. Both the services and their codecs in
/// `wire` use this package, so it must not depend on either.
@NullMarked
package dev.weir.broker.service.group.model;

import org.jspecify.annotations.NullMarked;
