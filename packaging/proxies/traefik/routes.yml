# Save this as /etc/weir-proxy/routes.yml. traefik.yml describes the listeners and the certificates.

tls:
  stores:
    default:
      defaultCertificate: { certFile: /etc/weir-proxy/ingress.pem, keyFile: /etc/weir-proxy/ingress.pem }
http:
  serversTransports:
    ingress:
      serverName: weir.example.com
      rootCAs: [/etc/weir-proxy/ca.crt]
    sidecar:
      serverName: weir.example.com
      rootCAs: [/etc/weir-proxy/ca.crt]
      certificates: [{ certFile: /etc/weir-proxy/user.pem, keyFile: /etc/weir-proxy/user.pem }]
  # Traefik also sends calls to a node that is down, and the clients retry them. To avoid that, add a healthCheck
  # of the nodes' /health, which is on the metrics port.
  services:
    plaintext:
      loadBalancer:
        servers: [url: "h2c://10.0.0.1:9400", url: "h2c://10.0.0.2:9400", url: "h2c://10.0.0.3:9400"]
    ingress:
      loadBalancer:
        serversTransport: ingress
        servers: [url: "https://10.0.0.1:9400", url: "https://10.0.0.2:9400", url: "https://10.0.0.3:9400"]
    sidecar:
      loadBalancer:
        serversTransport: sidecar
        servers: [url: "https://10.0.0.1:9400", url: "https://10.0.0.2:9400", url: "https://10.0.0.3:9400"]
  middlewares:
    calls:
      # Allows each client address 100 calls in progress. Keep this below the nodes' connection.calls.max, so that
      # one client cannot fill a connection.
      inFlightReq: { amount: 100, sourceCriterion: { ipStrategy: { depth: 0 } } }
  routers:
    plaintext: { entryPoints: [plaintext], rule: "PathPrefix(`/`)", service: plaintext }
    ingress: { entryPoints: [ingress], rule: "PathPrefix(`/`)", service: ingress, middlewares: [calls], tls: {} }
    sidecar: { entryPoints: [sidecar], rule: "PathPrefix(`/`)", service: sidecar }
