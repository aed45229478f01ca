// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

import java.util.HashSet;
import java.util.Set;

/// A JUnit Jupiter extension that starts and closes a [WeirTestServer], and injects the server into
/// parameters of that type.
///
/// ```java
/// class OrdersTest {
///     @RegisterExtension
///     static final WeirExtension WEIR =
///             new WeirExtension(WeirTestServer.builder().topic("orders", 3));
/// }
/// ```
///
/// If the extension is registered in a static field, or with `@ExtendWith` on a class, the tests of
/// the class and its nested classes share one server. If it is registered in an instance field, or
/// on a method, each test has its own server, unless the field belongs to a class with
/// `@TestInstance(PER_CLASS)`. Thread-safe.
public final class WeirExtension
        implements BeforeAllCallback,
                BeforeEachCallback,
                AfterEachCallback,
                AfterAllCallback,
                ParameterResolver {

    private final WeirTestServer.Builder builder;

    /// The ids of the running classes and tests. The last one to finish closes the server.
    private final Set<String> users = new HashSet<>();

    private @Nullable WeirTestServer server;

    /// Creates an extension for a server with the default settings and no topics.
    public WeirExtension() {
        this(WeirTestServer.builder());
    }

    /// Creates an extension that starts its servers with `builder`.
    public WeirExtension(WeirTestServer.Builder builder) {
        this.builder = builder;
    }

    /// Returns the running server.
    ///
    /// @throws IllegalStateException if JUnit has not started it yet, or has closed it
    public synchronized WeirTestServer server() {
        if (server == null) {
            throw new IllegalStateException(
                    "the Weir test server is not running: annotate the field with"
                            + " @RegisterExtension, and use it in a test or lifecycle method");
        }
        return server;
    }

    /// Returns `HOST:PORT` of the [running server][#server].
    public String bootstrapServers() {
        return server().bootstrapServers();
    }

    /// Returns the `schema.registry.url` of the [running server][#server].
    public String schemaRegistryUrl() {
        return server().schemaRegistryUrl();
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        acquire(context);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        acquire(context);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        release(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        release(context);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == WeirTestServer.class;
    }

    @Override
    public WeirTestServer resolveParameter(ParameterContext parameter, ExtensionContext context) {
        // With one test instance per class, JUnit calls the constructor before beforeAll.
        acquire(context);
        return server();
    }

    private synchronized void acquire(ExtensionContext context) {
        if (server == null) {
            server = builder.start();
        }
        users.add(context.getUniqueId());
    }

    private synchronized void release(ExtensionContext context) {
        users.remove(context.getUniqueId());
        if (users.isEmpty() && server != null) {
            server.close();
            server = null;
        }
    }
}
