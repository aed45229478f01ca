// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cert;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.cli.cert.Keytool.CertifiedKey;
import dev.weir.client.tls.TlsException;
import dev.weir.client.tls.TlsMaterial;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Manages the directory in which an operator keeps a cluster's certificate authority and the
/// certificates that it has issued. `weir cluster init` creates the directory, and `weir cert`
/// maintains it. No node needs it at run time. Not thread-safe.
///
/// Below, a *profile* is a directory with the settings and credentials with which a client
/// connects.
///
/// | Path | Contents |
/// |---|---|
/// | `ca` | The [CertificateAuthority], the [ClusterManifest] and the [ValidityPeriods]. |
/// | `node-ID/tls` | The `tls.dir` of a node. |
/// | `admin` | The profile of the super user `admin`. |
/// | `users/NAME` | The profile of another user. The name is percent-encoded. |
///
/// Methods throw [TlsException] for invalid contents and [UncheckedIOException] for I/O errors.
public final class ClusterDirectory {
    private static final String AUTHORITY = "ca";
    private static final String MANIFEST = "cluster.properties";
    private static final Principal ADMIN = new Principal.SuperUser("admin");

    /// A certificate in this directory.
    ///
    /// @param directory the directory of its files
    public record Entry(Path directory, Principal principal, X509Certificate certificate) {}

    /// The result of a renewal.
    ///
    /// @param expired the users that were skipped
    public record Renewal(List<Entry> issued, List<Entry> expired) {}

    /// The owner of a certificate; `hosts` is empty for a user.
    private record Holder(Path directory, Principal principal, List<String> hosts) {}

    private final Path root;
    private final ValidityPeriods periods;
    private ClusterManifest manifest;
    private CertificateAuthority authority;

    private ClusterDirectory(Path root, ClusterManifest manifest, CertificateAuthority authority) {
        this.root = root;
        this.periods = new ValidityPeriods(root.resolve(AUTHORITY).resolve("periods.properties"));
        this.manifest = manifest;
        this.authority = authority;
    }

    /// Creates the authority, and the certificates of the nodes and the administrator.
    public static ClusterDirectory create(Path root, ClusterManifest manifest, Duration validity) {
        var directory =
                new ClusterDirectory(
                        root, manifest, CertificateAuthority.create(root.resolve(AUTHORITY)));
        var _ = directory.renew(Optional.of(validity));
        directory.storeManifest(manifest);
        return directory;
    }

    public static ClusterDirectory open(Path root) {
        var file = root.resolve(AUTHORITY).resolve(MANIFEST);
        if (!Files.exists(file)) {
            throw new TlsException(
                    file
                            + " does not exist or is not accessible: specify the directory that"
                            + " 'weir cluster init' created");
        }
        try {
            return new ClusterDirectory(
                    root,
                    ClusterManifest.parse(Files.readString(file)),
                    CertificateAuthority.read(root.resolve(AUTHORITY)));
        } catch (IllegalArgumentException e) {
            throw new TlsException(file + ": " + e.getMessage(), e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public ClusterManifest manifest() {
        return manifest;
    }

    public X509Certificate authorityCertificate() {
        return authority.signer().certificate();
    }

    /// Returns the directory that is copied to a node's host.
    public Path nodeDirectory(NodeHost node) {
        return root.resolve("node-" + node.nodeId());
    }

    public Path adminProfile() {
        return root.resolve(ADMIN.name());
    }

    /// Issues the certificates of further nodes, and records the nodes.
    public void addNodes(List<NodeHost> nodes, Duration validity) {
        var _ = issue(nodes.stream().map(this::holder).toList(), _ -> validity);
        storeManifest(manifest.withNodesAdded(nodes));
    }

    /// Issues a certificate for a user or super user, and replaces any profile of that name.
    public Entry issueUser(Principal user, Duration validity) {
        var name =
                URLEncoder.encode(user.name(), UTF_8)
                        .replaceFirst("^\\.", "%2E")
                        .replace("*", "%2A");
        return issue(
                        List.of(new Holder(root.resolve("users").resolve(name), user, List.of())),
                        _ -> validity)
                .getFirst();
    }

    /// Issues new keys and certificates for all nodes and the administrator, whether or not the old
    /// ones or the authority have expired. It does so for a user that has a profile here only while
    /// the certificate is valid, because its expiry may be meant to end the user's access.
    ///
    /// @param validity replaces each holder's period, unless it would lengthen a user's
    public Renewal renew(Optional<Duration> validity) {
        var now = Instant.now();
        var holders = new ArrayList<Holder>();
        var expired = new ArrayList<Entry>();
        for (var holder : holders()) {
            if (isUser(holder)
                    && identity(holder).certificate().getNotAfter().toInstant().isBefore(now)) {
                expired.add(entry(holder));
            } else {
                holders.add(holder);
            }
        }
        return new Renewal(issue(holders, holder -> nextPeriod(holder, validity)), expired);
    }

    private Duration nextPeriod(Holder holder, Optional<Duration> requested) {
        if (!isUser(holder)) {
            return requested.or(() -> period(holder)).orElse(ValidityOption.DEFAULT);
        }
        var own = period(holder).orElseThrow();
        return requested.filter(each -> each.compareTo(own) < 0).orElse(own);
    }

    /// Returns empty if the holder's files are missing, invalid or from another authority, which a
    /// renewal repairs.
    private Optional<Duration> period(Holder holder) {
        Optional<X509Certificate> certificate;
        try {
            certificate = TlsMaterial.read(holder.directory()).certificate();
        } catch (TlsException _) {
            return Optional.empty();
        }
        return certificate.filter(this::isIssuedHere).map(periods::of);
    }

    private boolean isUser(Holder holder) {
        return holder.directory().startsWith(root.resolve("users"));
    }

    private static Entry entry(Holder holder) {
        return new Entry(holder.directory(), holder.principal(), identity(holder).certificate());
    }

    /// Returns the certificates of nodes and users that are present.
    public List<Entry> list() {
        return holders().stream()
                .filter(ClusterDirectory::isPresent)
                .map(ClusterDirectory::entry)
                .toList();
    }

    /// Step 1 of replacing the authority: adds a new authority to every `ca.crt`.
    public List<Entry> prepareAuthority() {
        authority = authority.prepareReplacement();
        return updateTrust();
    }

    /// Step 2 of replacing the authority: [renews][#renew] from the new authority.
    public Renewal switchAuthority(Optional<Duration> validity) {
        authority = authority.switchToReplacement();
        return renew(validity);
    }

    /// Step 3 of replacing the authority: removes the old authority from every `ca.crt`.
    public List<Entry> finishAuthority() throws IOException {
        authority = authority.finishReplacement();
        return updateTrust();
    }

    private List<Entry> updateTrust() {
        for (var holder : holders()) {
            if (!isPresent(holder)) {
                throw new TlsException(
                        holder.directory()
                                + " has no certificate: run 'weir cert renew', and then this"
                                + " command again");
            }
        }
        return holders().stream().map(holder -> store(holder, identity(holder))).toList();
    }

    /// Creates all certificates before it writes any, so that a failure leaves the old ones.
    private List<Entry> issue(List<Holder> holders, Function<Holder, Duration> periodOf) {
        var validities = holders.stream().collect(Collectors.toMap(each -> each, periodOf));
        authority = authority.validFor(Collections.max(validities.values()));
        var signer = authority.signer();
        var keys =
                holders.parallelStream()
                        .map(
                                holder ->
                                        Keytool.issue(
                                                signer,
                                                holder.principal(),
                                                holder.hosts(),
                                                Objects.requireNonNull(validities.get(holder))))
                        .toList();
        for (int i = 0; i < keys.size(); i++) {
            periods.add(
                    keys.get(i).certificate(),
                    Objects.requireNonNull(validities.get(holders.get(i))));
        }
        return IntStream.range(0, holders.size())
                .mapToObj(i -> store(holders.get(i), keys.get(i)))
                .toList();
    }

    private Entry store(Holder holder, CertifiedKey identity) {
        if (holder.principal() instanceof Principal.Node) {
            CertificateFiles.writeMaterial(holder.directory(), identity, authority.trusted());
        } else {
            CertificateFiles.writeProfile(
                    holder.directory(),
                    identity,
                    authority.trusted(),
                    manifest.addresses(Listener.CLIENT));
        }
        return new Entry(holder.directory(), holder.principal(), identity.certificate());
    }

    private void storeManifest(ClusterManifest next) {
        CertificateFiles.write(root.resolve(AUTHORITY).resolve(MANIFEST), next.toText());
        manifest = next;
    }

    private List<Holder> holders() {
        var holders = new ArrayList<Holder>();
        manifest.nodes().forEach(node -> holders.add(holder(node)));
        holders.add(new Holder(adminProfile(), ADMIN, List.of()));
        for (var profile : userProfiles()) {
            TlsMaterial.read(profile)
                    .certificate()
                    .filter(this::isIssuedHere)
                    .flatMap(CertificateIdentity::of)
                    .ifPresent(user -> holders.add(new Holder(profile, user, List.of())));
        }
        return holders;
    }

    /// Prevents a renewal from signing the claims of a certificate that was copied in from
    /// elsewhere.
    private boolean isIssuedHere(X509Certificate certificate) {
        return authority.trusted().stream().anyMatch(issuer -> isSignedBy(certificate, issuer));
    }

    private static boolean isSignedBy(X509Certificate certificate, X509Certificate issuer) {
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException _) {
            return false;
        }
    }

    private List<Path> userProfiles() {
        var users = root.resolve("users");
        if (!Files.isDirectory(users)) {
            return List.of();
        }
        try (var profiles = Files.list(users)) {
            // A profile whose key was handed to its user must not prevent a renewal of the nodes.
            return profiles.filter(each -> Files.exists(each.resolve(TlsMaterial.KEY_FILE)))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Holder holder(NodeHost node) {
        return new Holder(
                nodeDirectory(node).resolve("tls"),
                new Principal.Node(node.nodeId()),
                manifest.certificateNames(node));
    }

    private static boolean isPresent(Holder holder) {
        return Files.exists(holder.directory().resolve(TlsMaterial.CERTIFICATE_FILE));
    }

    private static CertifiedKey identity(Holder holder) {
        return CertificateAuthority.identity(
                holder.directory(), TlsMaterial.read(holder.directory()));
    }
}
