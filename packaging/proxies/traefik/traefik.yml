# Traefik's static configuration, which loads routes.yml. See "Proxies" in docs/guides/containers.md.
#
# Keep the one listener that you need:
#   8400  plaintext, for a cluster without TLS on a trusted network
#   8443  an ingress for a secure cluster, whose clients send a password or token
#   8401  a sidecar on loopback, which presents the certificate of one application
#
# The nodes' certificates must include the name weir.example.com ('weir cluster init --extra-names').
# /etc/weir-proxy must have these files:
#   ca.crt       the cluster's certificate authority
#   ingress.pem  the certificate that the ingress presents to clients, followed by its key
#   user.pem     for the sidecar: tls.crt followed by tls.key, from the application's profile
#
# With TLS to the nodes, set client.tls.prefer.http2=true on them. Traefik offers both HTTP versions, as a browser
# does, so its calls would otherwise arrive over HTTP/1.1 and fail.
#
# Check the Go version that 'traefik version' prints. Traefik 3.7.1 built with Go 1.26.2 does not pass on the end of
# a stream until the client sends another message (https://github.com/golang/go/issues/80085), so idle clients can
# wait forever after a node fails. conda-forge's builds of 3.6.9 and 3.6.12 have the same code, and 3.0.0 does not.
#
# Until Traefik has loaded its routes, it responds with HTTP 404. gRPC reports that as UNIMPLEMENTED, which clients
# do not retry, so send them to a new instance only once it forwards calls.

# Without readTimeout: 0, Traefik ends every stream 60 s after its start. The setting applies to a whole entry
# point, so give Weir its own.
entryPoints:
  plaintext:
    address: 0.0.0.0:8400
    transport: { respondingTimeouts: { readTimeout: 0 } }
  ingress:
    address: 0.0.0.0:8443
    transport: { respondingTimeouts: { readTimeout: 0 } }
  sidecar:
    address: 127.0.0.1:8401
    transport: { respondingTimeouts: { readTimeout: 0 } }
providers:
  file: { filename: /etc/weir-proxy/routes.yml }
