# Scrapes one cluster whose servers were started with --http. Give each cluster a job of its own, and
# begin its name with "quorate". For an embedded service or its hosts, list the addresses of their option `http`.
rule_files: [alerts.yml]

scrape_configs:
  - job_name: quorate
    scrape_interval: 15s
    static_configs:
      - targets: ["n1.example:7280", "n2.example:7280", "n3.example:7280"]
    # For the metrics of each group of a host, in place of its summary:
    # params: {group: ["*"]}
    # With --tls and --access, for a user that may read all names:
    # scheme: https
    # tls_config: {ca_file: /etc/prometheus/quorate-ca.crt}
    # authorization: {credentials_file: /etc/prometheus/quorate-token}
    # With --tls alone, leave `authorization` out, and add a user's tls.crt and tls.key to `tls_config`,
    # as `cert_file` and `key_file`.
