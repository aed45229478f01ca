// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.it.ShellCommand;
import dev.weir.it.TestTools;
import dev.weir.testkit.FreePorts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.UUID;

/// Runs etcd, the API server and the controller manager of Kubernetes on loopback. There is neither
/// a scheduler nor a kubelet, so pods are admitted and stored, but never run. The logs are in the
/// given directory.
///
/// Not thread-safe.
final class KubernetesControlPlane implements AutoCloseable {

    private static final String CONTROLLERS =
            "statefulset-controller,endpointslice-controller,serviceaccount-controller,"
                    + "garbage-collector-controller";

    private final Path directory;
    private final Path kubeconfig;
    private final Deque<Process> processes = new ArrayDeque<>();

    KubernetesControlPlane(Path directory) {
        this.directory = directory;
        this.kubeconfig = directory.resolve("kubeconfig");
    }

    /// Starts the processes, and waits until the API server is ready. Call [#close] even if this
    /// fails.
    void start() throws IOException, GeneralSecurityException {
        var etcd = "http://127.0.0.1:" + FreePorts.next();
        launch(
                "etcd",
                "--data-dir=etcd",
                "--listen-client-urls=" + etcd,
                "--advertise-client-urls=" + etcd,
                "--listen-peer-urls=http://127.0.0.1:" + FreePorts.next());
        int port = FreePorts.next();
        writeCredentials(port);
        launch(
                "kube-apiserver",
                "--etcd-servers=" + etcd,
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--secure-port=" + port,
                // The API server's own service cannot have a loopback address as its endpoint.
                "--endpoint-reconciler-type=none",
                "--cert-dir=.",
                "--token-auth-file=tokens.csv",
                "--anonymous-auth=false",
                "--authorization-mode=RBAC",
                // Leaves the refusal of privileged pods to the Pod Security policy.
                "--allow-privileged",
                "--service-cluster-ip-range=198.51.100.0/24",
                "--service-account-issuer=https://127.0.0.1",
                "--service-account-key-file=accounts.key",
                "--service-account-signing-key-file=accounts.key");
        await("the API server")
                .pollInterval(Duration.ofMillis(500))
                .failFast(() -> assertThat(processes).allMatch(Process::isAlive))
                .untilAsserted(() -> assertThat(kubectl("get", "--raw=/readyz")).isEqualTo("ok"));
        launch(
                "kube-controller-manager",
                "--kubeconfig=" + kubeconfig,
                "--secure-port=0",
                "--leader-elect=false",
                "--controllers=" + CONTROLLERS);
    }

    /// Runs `kubectl` as the administrator, asserts that it succeeds, and returns its output.
    String kubectl(String... arguments) {
        return ShellCommand.run(command("kubectl", arguments));
    }

    /// Runs `helm` as the administrator, asserts that it succeeds, and returns its output.
    String helm(String... arguments) {
        return ShellCommand.run(command("helm", arguments));
    }

    /// Creates an object, given in YAML.
    void create(String object) throws IOException {
        var file = Files.writeString(directory.resolve("object.yaml"), object);
        kubectl("create", "--filename=" + file);
    }

    /// Returns an object such as `pod/weir-1`, or the list of all objects of a kind such as `pods`.
    JsonNode get(String namespace, String resource) {
        return RenderedChart.yaml(kubectl("get", resource, "-n", namespace, "--output=json"));
    }

    @Override
    public void close() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    private void writeCredentials(int port) throws IOException, GeneralSecurityException {
        var key = KeyPairGenerator.getInstance("RSA").generateKeyPair().getPrivate();
        Files.writeString(
                directory.resolve("accounts.key"),
                "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n"
                        .formatted(
                                Base64.getMimeEncoder(64, "\n".getBytes(US_ASCII))
                                        .encodeToString(key.getEncoded())));
        var token = UUID.randomUUID();
        Files.writeString(directory.resolve("tokens.csv"), token + ",admin,admin,system:masters\n");
        Files.writeString(
                kubeconfig,
                """
                apiVersion: v1
                kind: Config
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: admin}}]
                users: [{name: admin, user: {token: %s}}]
                clusters:
                  - name: test
                    cluster: {server: 'https://127.0.0.1:%d', certificate-authority: apiserver.crt}
                """
                        .formatted(token, port));
    }

    private void launch(String program, String... arguments) throws IOException {
        var command = new ArrayList<>(List.of(TestTools.find(program)));
        command.addAll(List.of(arguments));
        processes.push(
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve(program + ".log").toFile())
                        .start());
    }

    /// Clears the environment, so that the client cannot use the developer's own cluster or files.
    private String[] command(String client, String... arguments) {
        var command = new ArrayList<>(List.of("env", "-i", "HOME=" + directory));
        command.addAll(List.of("KUBECONFIG=" + kubeconfig, TestTools.find(client)));
        command.addAll(List.of(arguments));
        return command.toArray(String[]::new);
    }
}
