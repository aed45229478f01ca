// SPDX-License-Identifier: Apache-2.0
/// Authentication of clients by certificate, password and token, for every protocol.
@NullMarked
package dev.weir.broker.foundation.security.authn;

import org.jspecify.annotations.NullMarked;
