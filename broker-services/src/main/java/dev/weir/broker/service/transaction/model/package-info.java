// SPDX-License-Identifier: Apache-2.0
/// The parameters, results and errors of the transaction services. Both the services and their
/// codecs in `wire` use this package, so it must not depend on either.
@NullMarked
package dev.weir.broker.service.transaction.model;

import org.jspecify.annotations.NullMarked;
