// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import org.junit.jupiter.api.extension.ExtendWith;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Injects a cluster with default settings that the test classes of a JVM share. A static field of
/// type [TestNode] receives a shared single node. A static field of type [TestCluster] receives a
/// shared cluster of three nodes.
///
/// Other classes use the cluster at the same time. A class must therefore use names of topics,
/// groups and transactional ids that no other class uses. It must not stop nodes, change
/// cluster-wide settings, or depend on cluster-wide lists, metrics or the placement of replicas.
@Target(ElementType.FIELD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(SharedClusterExtension.class)
public @interface SharedCluster {}
