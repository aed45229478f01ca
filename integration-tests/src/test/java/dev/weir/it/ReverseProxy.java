// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;
import static dev.weir.testkit.Await.await;

import dev.weir.broker.TestCertificates;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/// Runs nginx, HAProxy or Traefik in front of a cluster, with its configuration from
/// `packaging/proxies`. It replaces the addresses and paths, applies [ProxyTimeouts], and adds an
/// access log, which shows whether a stream of any client has ended.
///
/// Not thread-safe.
final class ReverseProxy implements AutoCloseable {

    enum Kind {
        NGINX,
        HAPROXY,
        TRAEFIK
    }

    private static final Path CONFIGURATIONS = Path.of("../packaging/proxies");

    private static final Pattern STREAM_CALL =
            Pattern.compile(
                    "Service/(Produce|Fetch|Consume|Receive|Join|Transact|WatchMetadata) HTTP");

    private static final String HOST = "127.0.0.1";

    private final Kind kind;
    private final String name;
    private final Path directory;
    private final Path log;
    private final int plaintextPort = FreePorts.next();
    private final int ingressPort = FreePorts.next();
    private final int sidecarPort = FreePorts.next();
    private Process process;

    /// Starts the proxy. Does not wait until it listens.
    ///
    /// @param nodes the addresses that replace the three of the configuration
    ReverseProxy(Kind kind, Path parent, List<String> nodes, TestCertificates authority)
            throws IOException {
        this.kind = kind;
        name = kind.name().toLowerCase(Locale.ROOT);
        directory = authority.trustOnly(parent.resolve(name));
        log = parent.resolve(name + ".log");
        writePem("ingress.pem", authority.node(directory.resolve("ingress"), 99));
        writePem("user.pem", authority.user(directory.resolve("user"), ProxyRoute.USER));
        copyConfiguration(nodes);
        writeProcessSettings();
        process = start();
    }

    private void writePem(String file, Path profile) throws IOException {
        append(file, Files.readString(profile.resolve("tls.crt")) + "\n");
        append(file, Files.readString(profile.resolve("tls.key")));
    }

    private void copyConfiguration(List<String> nodes) throws IOException {
        try (var files = Files.list(CONFIGURATIONS.resolve(name))) {
            for (var file : files.toList()) {
                append(file.getFileName().toString(), adapt(Files.readString(file), nodes));
            }
        }
    }

    private String adapt(String configuration, List<String> nodes) {
        var text =
                configuration
                        .replace("0.0.0.0:8400", address(plaintextPort))
                        .replace("0.0.0.0:8443", address(ingressPort))
                        .replace("127.0.0.1:8401", address(sidecarPort))
                        .replace("weir.example.com", "localhost")
                        .replace("/etc/weir-proxy", directory.toString());
        for (int i = 0; i < nodes.size(); i++) {
            text = text.replace("10.0.0." + (i + 1) + ":9400", nodes.get(i));
        }
        if (!ProxyTimeouts.ARE_DEFAULTS) {
            text = text.replace(" 50s", " " + ProxyTimeouts.PROXY_IDLE.toSeconds() + "s");
        }
        return text;
    }

    /// Adds what a system's own configuration would provide.
    private void writeProcessSettings() {
        switch (kind) {
            case NGINX -> append("nginx.conf", nginxMainConfig());
            case HAPROXY ->
                    append("global.cfg", "global\n maxconn 400\n log stdout format raw local0\n");
            case TRAEFIK ->
                    append("traefik.yml", "accessLog: {}\nglobal: { checkNewVersion: false }\n");
        }
    }

    private String nginxMainConfig() {
        var http = new StringBuilder("include weir.conf;\naccess_log " + log + ";\n");
        for (var module : List.of("client_body", "proxy", "fastcgi", "scgi", "uwsgi")) {
            http.append(module).append("_temp_path temp;\n");
        }
        if (!ProxyTimeouts.ARE_DEFAULTS) {
            for (var timeout :
                    List.of("grpc_read", "grpc_send", "client_body", "send", "keepalive")) {
                http.append(
                        "%s_timeout %ds;\n"
                                .formatted(timeout, ProxyTimeouts.PROXY_IDLE.toSeconds()));
            }
        }
        return "daemon off;\npid nginx.pid;\nerror_log stderr;\nevents {}\nhttp {\n" + http + "}\n";
    }

    private void append(String file, String text) {
        ProcessCluster.append(directory.resolve(file), text);
    }

    private Process start() throws IOException {
        var program = TestTools.find(name);
        var command =
                switch (kind) {
                    case NGINX -> List.of(program, "-p", directory.toString(), "-c", "nginx.conf");
                    case HAPROXY -> List.of(program, "-W", "-f", "global.cfg", "-f", "haproxy.cfg");
                    case TRAEFIK -> List.of(program, "--configFile=traefik.yml");
                };
        return new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    Kind kind() {
        return kind;
    }

    int ingressPort() {
        return ingressPort;
    }

    /// Returns the routes without and with TLS to the nodes.
    List<ProxyRoute> routes() {
        return List.of(
                new ProxyRoute(name + "-plain", address(plaintextPort), address(plaintextPort), ""),
                new ProxyRoute(
                        name + "-tls",
                        address(sidecarPort),
                        address(ingressPort),
                        directory.toString()));
    }

    /// Waits until calls reach a node on both routes.
    void awaitForwarding() {
        for (var route : routes()) {
            try (var client = WeirClient.connect(route.connection())) {
                awaitCluster(route.name() + " forwards calls; see " + log)
                        .failFast(name + " has exited; see " + log, () -> !process.isAlive())
                        .untilAsserted(() -> client.admin().serverInfo());
            }
        }
    }

    /// Returns a line of the access log for each stream that has ended so far.
    List<String> endedStreams() throws IOException {
        return Files.readAllLines(log).stream()
                .filter(STREAM_CALL.asPredicate())
                .map(line -> name + ": " + line)
                .toList();
    }

    /// Makes the proxy load its configuration again, and waits until it has. Call it only once.
    void reload() {
        switch (kind) {
            case NGINX -> replaceWorker("-HUP");
            case HAPROXY -> replaceWorker("-USR2");
            case TRAEFIK -> addRouter();
        }
    }

    private void replaceWorker(String signal) {
        var workers = process.children().toList();
        ShellCommand.run("kill", signal, String.valueOf(process.pid()));
        await(name + " has a new worker")
                .until(() -> !workers.containsAll(process.children().toList()));
    }

    /// Traefik reloads only a file that has changed. The new router responds with status 418.
    private void addRouter() {
        append(
                "routes.yml",
                "    added: { rule: \"Path(`/added`)\", priority: 99, service: noop@internal }\n");
        var request =
                HttpRequest.newBuilder(URI.create("http://" + address(plaintextPort) + "/added"))
                        .build();
        try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            await(name + " has the new router")
                    .until(
                            () ->
                                    http.send(request, HttpResponse.BodyHandlers.discarding())
                                                    .statusCode()
                                            == 418);
        }
    }

    void killAndRestart() throws IOException {
        close();
        await("the workers of " + name + " have released their ports")
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(
                        () ->
                                new ServerSocket(plaintextPort, 1, InetAddress.getLoopbackAddress())
                                        .close());
        process = start();
    }

    private static String address(int port) {
        return HOST + ":" + port;
    }

    /// Kills the proxy and its workers.
    @Override
    public void close() {
        var workers = process.children().toList();
        process.destroyForcibly().onExit().join();
        workers.forEach(ProcessHandle::destroyForcibly);
    }
}
