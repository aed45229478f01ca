// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.tls.ReloadingTls;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/// Tests the web console of a TLS-enabled node in a real browser: the login, the pages that a user
/// with few permissions sees, and the "Access" page.
@Tag("console")
@ResourceLock("browser")
class ConsoleSecurityIT {

    private static final String PASSWORD = "pä:ss wört";
    private static final String USER_NAME = ".account b";

    private static ProcessCluster cluster;
    private static HttpClient admin;
    private static HeadlessBrowser browser;
    private static ConsolePage page;
    private static String base;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        var files = directory.resolve("cluster");
        CliRunner.run(
                        "cluster",
                        "init",
                        "--hosts",
                        "127.0.0.1",
                        "--out",
                        files.toString(),
                        "--certificates-only",
                        "--valid-for",
                        "20d")
                .assertSucceeded();
        int port = FreePorts.next();
        base = "https://127.0.0.1:" + port + "/";
        var lines =
                "console.address=127.0.0.1:" + port + "\ntls.dir=" + files.resolve("node-1/tls");
        cluster = ProcessCluster.start(directory, 1, ConsolePage.firstNodeWith(lines));
        var tls = new ReloadingTls(files.resolve("admin"), _ -> {});
        var context = SSLContext.getInstance("TLS");
        context.init(
                new KeyManager[] {tls.keyManager()}, new TrustManager[] {tls.trustManager()}, null);
        admin = HttpClient.newBuilder().sslContext(context).build();
        for (var topic : List.of("orders", "payments", "secret")) {
            call("AdminService/CreateTopic", "{'name':'%s','partitions':2}".formatted(topic));
        }
        // The value is "first order".
        call(
                "ProduceService/Append",
                "{'topic':{'name':'orders'},'partition':0,'records':{'records':[{'value':'Zmlyc3Qgb3JkZXI='}]}}");
        for (var user : List.of("alice", "operator")) {
            call(
                    "SecurityService/CreateUser",
                    "{'name':'%s','password':'%s'}".formatted(user, PASSWORD));
        }
        allow(
                List.of(
                        acl("alice", "READ", "TOPIC", "PREFIXED", "orders"),
                        acl("alice", "DESCRIBE", "TOPIC", "LITERAL", "payments"),
                        acl("operator", "ALL", "TOPIC", "LITERAL", "*"),
                        acl("operator", "READ", "TOPIC", "LITERAL", "__weir_audit"),
                        acl("operator", "ALL", "CLUSTER", "LITERAL", "")));
        call(
                "SecurityService/AlterQuotas",
                "{'changes':[{'entity':{'userName':'alice'},'set':{'producer_byte_rate':5000000}}]}");
        browser = HeadlessBrowser.start();
        page = new ConsolePage(browser);
    }

    @AfterAll
    static void stop() {
        try (var _ = cluster;
                var _ = admin;
                var _ = browser) {
            // Closes those that have started.
        }
    }

    private static String call(String method, String json) throws Exception {
        var request =
                HttpRequest.newBuilder(URI.create(base + "weir.v1." + method))
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
        var response = admin.send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.body();
    }

    private static String acl(
            String user, String operation, String type, String pattern, String name) {
        return """
        {'principal':'User:%s','operation':'ACL_OPERATION_%s','resourceType':'ACL_RESOURCE_TYPE_%s',
         'patternType':'ACL_PATTERN_TYPE_%s','resourceName':'%s','permission':'ACL_PERMISSION_ALLOW'}
        """
                .formatted(user, operation, type, pattern, name);
    }

    private static void allow(List<String> acls) throws Exception {
        call("SecurityService/CreateAcls", "{'acls':" + acls + "}");
    }

    /// Opens `address` without a session.
    private static void openLogin(String address) {
        browser.open(base + "mark.svg");
        browser.runAsync(
                """
                fetch("logout", { method: "POST", headers: { "Content-Type": "application/json" } })
                  .then(() => arguments[0](""));
                """);
        browser.open(base + "#" + address);
        page.awaitText("Use my certificate");
    }

    private static void submit(String user, String password) {
        page.enter("[name=user]", user);
        page.enter("[name=password]", password);
        page.click("Sign in");
    }

    private static void signIn(String user) {
        submit(user, PASSWORD);
        awaitCluster(user + " is signed in").until(() -> page.text(USER_NAME).equals(user));
    }

    private static void assertAccessibleInAllLayouts(String name) {
        for (var mode : List.of("phone", "dark", "light")) {
            browser.resize(mode.equals("phone") ? 390 : 1280, 800);
            browser.run(
                    "document.documentElement.dataset.theme = arguments[0]",
                    mode.equals("dark") ? "dark" : "light");
            page.assertAccessible(name + "-" + mode);
        }
    }

    private static int requestCount(String path) {
        return Integer.parseInt(
                browser.run(
                        "return performance.getEntriesByType('resource').filter(each =>"
                                + " each.name.includes(arguments[0])).length",
                        path));
    }

    @Test
    void loginExplainsFailuresAndLogoutReturnsToIt() {
        openLogin("topics");
        assertAccessibleInAllLayouts("login");
        page.click("Use my certificate");
        page.awaitText("The browser presented no certificate");
        page.click("Use a token");
        page.enter("[name=token]", "nonsense");
        page.click("Sign in");
        page.awaitText("is not enabled");
        page.click("Use a password");
        submit("alice", "wrong");
        page.awaitText("user name or password is wrong.");
        page.assertAccessible("login-failed");

        signIn("alice");
        page.awaitText("orders");
        assertThat(browser.run("return document.cookie")).isEmpty();
        // A link from another site is followed without the session cookie.
        browser.open("data:text/html,<main><a href='" + base + "'>console</a></main>");
        page.click("console");
        page.awaitText("Your topics");
        browser.run("document.querySelector('.account button').click()");

        page.awaitText("Use my certificate");
        assertThat(page.text("body")).doesNotContain("orders", "has ended");
    }

    @Test
    void clientPortServesTheLoginAndLiveUpdates() throws Exception {
        openLogin("topics");
        browser.open("https://" + cluster.bootstrap() + "/#topics");
        page.awaitText("Use my certificate");
        signIn("alice");
        page.awaitText("payments");

        call("AdminService/CreateTopic", "{'name':'orders-live','partitions':1}");
        page.awaitText("orders-live");
        call("AdminService/DeleteTopic", "{'topic':{'name':'orders-live'}}");
    }

    @Test
    void endedSessionReturnsToLoginAndThenToTheSamePage() throws Exception {
        var address = "topic?name=orders&tab=records&q=first+order";
        openLogin(address);
        signIn("alice");
        page.awaitText("1 total");

        call("SecurityService/SetPassword", "{'name':'alice','password':'%s'}".formatted(PASSWORD));

        page.awaitText("Your session has ended");
        assertThat(page.text("body")).doesNotContain("first order");
        signIn("alice");
        page.awaitText("1 total");
        assertThat(browser.run("return location.href")).isEqualTo(base + "#" + address);
    }

    @Test
    void pagesNameMissingPermissionsAndDoNotRepeatDeniedCalls() throws Exception {
        openLogin("overview");
        signIn("alice");
        page.awaitText("payments");
        assertThat(page.text("main"))
                .contains("not authorized to DESCRIBE the cluster")
                .doesNotContain("secret");
        assertAccessibleInAllLayouts("limited-overview");
        page.show("topic?name=orders");
        page.awaitText("require DESCRIBE_CONFIGS");
        awaitCluster("the records are counted")
                .until(() -> page.text("main tbody td:last-child").equals("1"));
        page.assertAccessible("limited-topic");
        page.show("topic?name=payments&tab=records");
        page.awaitText("not authorized to READ topic \"payments\"");
        page.assertAccessible("limited-records");
        for (var denied :
                List.of(
                        "nodes|DESCRIBE the cluster",
                        "topic?name=secret|DESCRIBE topic \"secret\"",
                        "reassignments|DESCRIBE the cluster",
                        "group?name=billing|DESCRIBE group \"billing\"",
                        "history|DESCRIBE the cluster",
                        "access?tab=audit|READ topic",
                        "access|DESCRIBE the cluster")) {
            page.show(denied.replaceFirst("\\|.*", ""));
            page.awaitText("not authorized to " + denied.replaceFirst(".*\\|", ""));
        }
        page.assertAccessible("limited-access");

        // A metadata change refreshes the list, but not the denied health call.
        int healthCalls = requestCount("ExplainCluster");
        page.show("topics");
        page.awaitText("payments");
        call("AdminService/CreateTopic", "{'name':'orders-new','partitions':1}");
        page.awaitText("orders-new");
        assertThat(requestCount("ExplainCluster")).isEqualTo(healthCalls).isBetween(1, 2);
        assertThat(browser.log()).noneMatch(line -> line.contains("Uncaught"));
    }

    @Test
    void operatorFiltersCreatesAndDeletesAclsAmongSevenThousand() throws Exception {
        allow(
                IntStream.range(0, 7_000)
                        .mapToObj(
                                i ->
                                        acl(
                                                "service-" + i / 7,
                                                "READ",
                                                "TOPIC",
                                                "LITERAL",
                                                "topic-" + i))
                        .toList());
        openLogin("access");
        signIn("operator");
        page.awaitText("1 to 100 of 7,005");
        page.enter("[type=search]", "service-999 read");
        page.awaitText("7 total");

        page.click("New ACL");
        page.enter("dialog [name=user]", "service-999");
        page.enter("dialog [name=permission]", "deny");
        page.enter("dialog [name=name]", "a.*.b");
        page.click("Create 1 ACL");
        page.awaitText("is not a wildcard");
        page.enter("dialog [name=name]", "topic-*");
        page.awaitText("weir acl deny service-999 --operation read --topic 'topic-*'");
        assertAccessibleInAllLayouts("acl-new");
        page.click("Create 1 ACL");
        page.awaitText("8 total");
        assertAccessibleInAllLayouts("acls");

        page.enter("[type=search]", "service-999 deny");
        page.awaitText("1 total");
        page.click("Delete");
        page.awaitText("Deleting it grants this access");
        page.assertAccessible("acl-delete");
        page.click("Delete ACL");
        page.awaitText("No ACLs match");
        page.enter("[type=search]", "");
        page.awaitText("1 to 100 of 7,005");
    }

    @Test
    void operatorSeesUsersQuotasLoginsAndChanges() {
        openLogin("access?tab=users");
        signIn("operator");
        page.awaitText("SCRAM-SHA-256");
        page.assertAccessible("users");
        page.click("Quotas");
        page.awaitText("5.0 MB/s");
        assertAccessibleInAllLayouts("quotas");
        page.click("Audit log");
        page.awaitText("Basic");
        assertAccessibleInAllLayouts("audit");
        page.show("history?q=alice");
        page.awaitText("created user alice");
        assertThat(page.text(".timeline")).contains("created the ACL", "producer_byte_rate");
        page.assertAccessible("history-security");
    }

    @Test
    void overviewAnnouncesCertificateExpiry() {
        openLogin("overview");
        signIn("operator");

        page.awaitText("expires at");
        page.assertAccessible("overview-expiry");
    }
}
