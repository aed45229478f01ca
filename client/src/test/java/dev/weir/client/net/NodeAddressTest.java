// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.InsecureChannelCredentials;
import io.grpc.LoadBalancerRegistry;

import org.junit.jupiter.api.Test;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.concurrent.CopyOnWriteArrayList;

class NodeAddressTest {

    @Test
    void registersTheLoadBalancerThatAShadedJarHasLost() {
        var registry = LoadBalancerRegistry.getDefaultRegistry();
        registry.deregister(registry.getProvider("pick_first"));

        NodeAddress.parse("127.0.0.1:9400").channelBuilder(InsecureChannelCredentials.create());

        assertThat(registry.getProvider("pick_first")).isNotNull();
    }

    /// A class lookup pins a virtual thread, and the JVM does not cache one that fails.
    @Test
    void secondChannelRepeatsNoClassLookup() throws Exception {
        var classPath = new ArrayList<URL>();
        for (var entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        var lookups = new CopyOnWriteArrayList<String>();
        var caller = Thread.currentThread();
        try (var loader =
                new URLClassLoader(
                        classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader()) {
                    @Override
                    protected Class<?> findClass(String name) throws ClassNotFoundException {
                        if (Thread.currentThread().equals(caller)) {
                            lookups.add(name);
                        }
                        return super.findClass(name);
                    }
                }) {
            var openChannel =
                    (Runnable)
                            loader.loadClass(ChannelOpener.class.getName())
                                    .getConstructor()
                                    .newInstance();
            openChannel.run();
            assertThat(lookups).isNotEmpty();
            lookups.clear();

            openChannel.run();

            assertThat(lookups).isEmpty();
        }
    }

    public static final class ChannelOpener implements Runnable {
        @Override
        public void run() {
            NodeAddress.parse("127.0.0.1:9400")
                    .channelBuilder(InsecureChannelCredentials.create())
                    .build()
                    .shutdownNow();
        }
    }
}
