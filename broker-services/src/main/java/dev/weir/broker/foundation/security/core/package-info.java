// SPDX-License-Identifier: Apache-2.0
/// The result of authorization in a form that pure decision logic can use.
@NullMarked
package dev.weir.broker.foundation.security.core;

import org.jspecify.annotations.NullMarked;
