// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

/// A metadata record that registers a broker process, replacing any previous registration of its
/// node id. The broker is initially fenced.
public record BrokerRegistered(BrokerRegistration registration) implements MetadataRecord {}
