// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;

import dev.weir.client.tls.ReloadingTls;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;

import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/// Tests the web console of a TLS-enabled node in a real browser: the login, the pages that a user
/// with few permissions sees, and the "Access" page.
@Tag("console-cluster")
@ResourceLock("browser")
class ConsoleSecurityIT {

    private static final String PASSWORD = "pä:ss wört";
    private static final String USER_NAME = ".account b";

    private static ProcessCluster cluster;
    private static HttpClient admin;
    private static HeadlessBrowser browser;
    private static ConsolePage page;
    private static String base;
    private static Path adminProfile;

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
        adminProfile = files.resolve("admin");
        var tls = new ReloadingTls(adminProfile, _ -> {});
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

    /// After a session has expired, the login leads to the start page instead of the previous one
    /// (elastic/kibana 57113).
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

    /// A user who may not read a topic sees no error on its records page, and the cause is only in
    /// the log (provectus/kafka-ui 3856).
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
                        "subject?name=secret-value|DESCRIBE topic \"secret\"",
                        "node?id=1|DESCRIBE_CONFIGS the cluster",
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

    /// Waits until exactly the named buttons are disabled with a cause.
    private static void awaitDenied(String... labels) {
        var script =
                """
                const buttons = [...document.querySelectorAll("main button:disabled[title*=authorized]")];
                return [...new Set(buttons.map(each => each.textContent.trim().replace("…", "")))].join("\\n");
                """;
        awaitCluster("the denied actions are disabled")
                .untilAsserted(
                        () ->
                                assertThat(browser.run(script).lines())
                                        .containsExactlyInAnyOrder(labels));
    }

    private static void assertDeniedOn(String address, String... labels) {
        page.show(address);
        awaitDenied(labels);
    }

    private static void signInAsNewUser(String user, String address) throws Exception {
        call(
                "SecurityService/CreateUser",
                "{'name':'%s','password':'%s'}".formatted(user, PASSWORD));
        openLogin(address);
        signIn(user);
    }

    @AfterEach
    void deleteTemporaryAcls() throws Exception {
        call(
                "SecurityService/DeleteAcls",
                "{'filters':[{'principal':'User:viewer'},{'principal':'User:tenant'}]}");
    }

    /// The button that creates an ACL is enabled for a user without that permission:
    /// <https://github.com/kafbat/kafka-ui/issues/369>
    @Test
    void readOnlyUserIsOfferedNoChange() throws Exception {
        allow(
                List.of(
                        acl("viewer", "READ", "TOPIC", "LITERAL", "*"),
                        acl("viewer", "DESCRIBE_CONFIGS", "TOPIC", "LITERAL", "*"),
                        acl("viewer", "DESCRIBE", "GROUP", "LITERAL", "*"),
                        acl("viewer", "DESCRIBE", "CLUSTER", "LITERAL", ""),
                        acl("viewer", "DESCRIBE_CONFIGS", "CLUSTER", "LITERAL", "")));
        call(
                "GroupService/CommitOffsets",
                "{'group':'viewed','offsets':[{'topic':{'name':'orders'},'offset':1}]}");
        call(
                "AdminService/CreateTopic",
                "{'name':'dead','configs':{'errors.deadletterqueue.group.enable':'true'}}");
        call(
                "ShareGroupService/ResetShareOffsets",
                "{'group':'queue','offsets':[{'topic':'orders'}]}");
        call(
                "AdminService/AlterConfigs",
                "{'scope':{'group':'queue'},'set':{'errors.deadletterqueue.topic.name':'dead'}}");
        signInAsNewUser("viewer", "topics");

        awaitDenied("New topic");
        assertDeniedOn(
                "topic?name=orders",
                "Add partitions",
                "Replication factor",
                "Reassign",
                "Elect preferred leaders",
                "Change",
                "Delete topic");
        assertDeniedOn("topic?name=orders&tab=records", "Produce", "Re-send", "Delete");
        page.awaitText("first order");
        browser.run("document.querySelector('.records [aria-expanded]').click()");
        awaitDenied("Produce", "Re-send", "Delete", "Send again");
        assertDeniedOn("topic?name=orders&tab=schemas", "Validate keys", "Validate values");
        assertDeniedOn("subject?name=orders-value", "Settings", "Delete", "New version");
        assertDeniedOn("schemas", "Settings");
        page.click("New schema");
        page.enter("dialog [name=subject]", "payments-key");
        page.awaitText("not authorized to WRITE topic \"payments\"");
        assertDeniedOn("group?name=viewed", "Reset offsets", "Delete");
        assertDeniedOn("share-group?name=queue", "Reset offsets", "Delete", "Re-send");
        page.awaitText("You cannot see the settings");
        call("GroupService/DeleteGroup", "{'group':'queue'}");
        call("AdminService/DeleteTopic", "{'topic':{'name':'dead'}}");
        assertDeniedOn(
                "reassignments",
                "Balance",
                "Decommission a node",
                "Elect preferred leaders",
                "Change throttle");
        assertDeniedOn("access", "New ACL", "Delete");
        assertDeniedOn(
                "access?tab=users", "Block a user", "New user", "Password", "Block", "Delete");
        assertAccessibleInAllLayouts("read-only-users");
        assertDeniedOn("access?tab=quotas", "New quota", "Edit", "Delete");
        assertDeniedOn("nodes", "Decommission a node", "Drain");

        allow(List.of(acl("viewer", "OPERATE", "CLUSTER", "LITERAL", "")));
        awaitDenied();
    }

    /// A user who is limited to a prefix can create topics of any name:
    /// <https://github.com/provectus/kafka-ui/issues/4328>
    @Test
    void tenantIsOfferedOnlyTopicsAndAclsOfItsPrefix() throws Exception {
        allow(
                List.of(
                        acl("tenant", "ALL", "TOPIC", "PREFIXED", "team-"),
                        acl("tenant", "GRANT", "TOPIC", "PREFIXED", "team-")));
        signInAsNewUser("tenant", "topics");

        page.click("New topic");
        page.enter("dialog input", "other");
        page.awaitText("not authorized to CREATE topic \"other\"");
        assertThat(page.isTrue("document.querySelector('dialog .primary').disabled")).isTrue();
        page.enter("dialog input", "team-a");
        page.click("Create team-a");

        awaitDenied("Replication factor", "Reassign", "Elect preferred leaders");
        page.show("access");
        page.click("New ACL");
        page.awaitText("weir acl grant");
    }

    /// Confirms the open dialog with its button, or runs its command with `input` and cancels it.
    private static void confirm(String button, boolean usesCommand, String input) {
        if (usesCommand) {
            var shell = CliRunner.builder();
            var script =
                    "weir() { printf %s \"$INPUT\" | \"$0\" \"$@\"; }; " + page.text("dialog .cmd");
            shell.command().addAll(0, List.of("sh", "-c", script));
            shell.environment().put("INPUT", input);
            shell.environment().put("WEIR_PROFILE", adminProfile.toString());
            shell.environment().put("WEIR_BOOTSTRAP", cluster.bootstrap());
            WeirBinary.await(CliRunner.start(shell)).assertSucceeded();
        }
        page.click(usesCommand ? "Cancel" : button);
        awaitCluster("the dialog is closed")
                .until(() -> !page.isTrue("document.querySelector('dialog')"));
    }

    private static void enterPassword(String password) {
        page.enter("dialog [name=password]", password);
        page.enter("dialog [name=repeated]", "mistyped");
        page.awaitText("The passwords differ");
        page.enter("dialog [name=repeated]", password);
        assertThat(page.text("dialog")).doesNotContain(password);
    }

    private static boolean canSignIn(String user, String password) throws Exception {
        var credentials =
                Base64.getEncoder()
                        .encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
        var request =
                HttpRequest.newBuilder(URI.create(base + "session"))
                        .header("Authorization", "Basic " + credentials);
        var context = SSLContext.getInstance("TLS");
        context.init(
                null,
                new TrustManager[] {new ReloadingTls(adminProfile, _ -> {}).trustManager()},
                null);
        try (var client = HttpClient.newBuilder().sslContext(context).build()) {
            return client.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode()
                    == 200;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void userDialogsAndTheirCommandsHaveTheSameEffect(boolean usesCommand) throws Exception {
        var name = "-o'neil $HOME";
        openLogin("access?tab=users&q=neil");
        signIn("operator");

        page.click("New user");
        page.enter("dialog [name=user]", name);
        enterPassword("first secret");
        page.assertAccessible("user-new");
        confirm("Create user", usesCommand, "first secret");
        assertThat(canSignIn(name, "first secret")).isTrue();

        page.click("Password");
        enterPassword("second secret");
        confirm("Set password", usesCommand, "second secret");
        assertThat(canSignIn(name, "second secret")).isTrue();

        page.click("Delete");
        confirm("Delete user", usesCommand, "");
        page.awaitText("No users match");
        assertThat(canSignIn(name, "second secret")).isFalse();
    }

    /// Asserts all quotas except the one of the user alice.
    private static void assertQuotas(String json) throws Exception {
        var quotas =
                JsonParser.parseString(call("SecurityService/ListQuotas", "{}"))
                        .getAsJsonObject()
                        .getAsJsonArray("quotas");
        quotas.asList().removeIf(each -> each.toString().contains("alice"));
        assertThat(quotas).isEqualTo(JsonParser.parseString(json));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void quotaDialogsAndTheirCommandsHaveTheSameEffect(boolean usesCommand) throws Exception {
        var quota = "[{entity:{defaultUser:true,clientId:'-nightly job'},limits:{%s}}]";
        openLogin("access?tab=quotas&q=nightly");
        signIn("operator");

        page.click("New quota");
        page.enter("dialog [name=scope]", "user and client id");
        page.enter("dialog [name=clientId]", "-nightly job");
        browser.run("document.querySelector('dialog [name=defaultUser]').click()");
        page.enter("dialog [name=request_percentage]", "12.5");
        for (var invalid : List.of("10M", "1,5", "0", "9007199254740993")) {
            page.enter("dialog [name=producer_byte_rate]", invalid);
            page.awaitText("“" + invalid + "” is");
            assertThat(page.isTrue("document.querySelector('dialog .primary').disabled")).isTrue();
        }
        page.enter("dialog [name=producer_byte_rate]", "2MiB");
        assertAccessibleInAllLayouts("quota-new");
        confirm("Save quota", usesCommand, "");
        assertQuotas(quota.formatted("producer_byte_rate:2097152,request_percentage:12.5"));

        page.click("Edit");
        page.enter("dialog [name=producer_byte_rate]", "");
        page.enter("dialog [name=consumer_byte_rate]", "3000");
        confirm("Save quota", usesCommand, "");
        assertQuotas(quota.formatted("consumer_byte_rate:3000,request_percentage:12.5"));

        page.click("Delete");
        confirm("Delete quota", usesCommand, "");
        assertQuotas("[]");

        page.enter("[type=search]", "192.0.2.1");
        page.click("New quota");
        page.enter("dialog [name=scope]", "IP address");
        page.enter("dialog [name=ip]", "192.0.2.1");
        page.enter("dialog [name=connection_creation_rate]", "7");
        confirm("Save quota", usesCommand, "");
        assertQuotas("[{entity:{ip:'192.0.2.1'},limits:{connection_creation_rate:7}}]");
        page.click("Delete");
        confirm("Delete quota", false, "");
        assertQuotas("[]");
    }

    /// A topic whose name begins with an underscore counts as internal and cannot be deleted:
    /// <https://github.com/provectus/kafka-ui/issues/2759>
    @Test
    void internalTopicsAreListedSeparatelyAndCannotBeDeleted() throws Exception {
        call("AdminService/CreateTopic", "{'name':'_schemas','partitions':1}");
        openLogin("topics");
        signIn("operator");
        page.awaitText("_schemas");
        assertThat(page.text("#topics")).doesNotContain("__weir_audit");

        page.click("Internal");
        page.awaitText("__weir_audit");
        assertThat(page.text("#topics")).doesNotContain("_schemas", "orders");
        assertAccessibleInAllLayouts("internal-topics");
        page.click("__weir_audit");
        awaitCluster("the topic cannot be deleted")
                .until(
                        () ->
                                page.text("button.push:disabled[title*=__weir_audit]")
                                        .contains("Delete topic"));
        assertThat(call("SecurityService/ListDeniedActions", "{'topic':'__weir_audit'}"))
                .as("the actions that are denied even to a super user")
                .contains("DELETE_TOPIC", "DELETE_RECORDS", "PRODUCE_RECORDS", "ADD_PARTITIONS")
                .doesNotContain("READ_RECORDS", "ALTER_TOPIC_CONFIGS");

        page.show("topic?name=_schemas");
        page.click("Delete topic");
        page.awaitText("Delete _schemas?");
    }

    @Test
    void overviewAnnouncesCertificateExpiry() {
        openLogin("overview");
        signIn("operator");

        page.awaitText("expires at");
        page.assertAccessible("overview-expiry");
    }
}
