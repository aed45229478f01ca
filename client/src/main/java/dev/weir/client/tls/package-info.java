// SPDX-License-Identifier: Apache-2.0

/// Certificates and keys for TLS, shared by clients and nodes: [TlsMaterial] reads a directory of
/// PEM files, and [ReloadingTls] offers its current contents to the JDK's TLS implementation.
@NullMarked
package dev.weir.client.tls;

import org.jspecify.annotations.NullMarked;
