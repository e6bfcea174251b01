# Prometheus alerts for hospital-node. They assume that its scrape job is called "consilium".
groups:
  - name: consilium
    rules:
      - alert: ConsiliumStudyStalled
        # The window keeps the alert firing through a restart, and until ConsiliumNodeDown takes over.
        expr: max_over_time(consilium_stalled_seconds[4m]) > 300
        annotations:
          summary: A study makes no progress at {{ $labels.instance }}. `hospital-node doctor` says why.

      - alert: ConsiliumNodeDown
        expr: up{job="consilium"} == 0
        for: 2m
        annotations:
          summary: The node at {{ $labels.instance }} does not answer. See `journalctl -u hospital-node`.

      - alert: ConsiliumNodeNotScraped
        expr: absent(up{job="consilium"})
        for: 2m
        annotations:
          summary: Prometheus has no target in the job "consilium", so it would not notice a node that is down.

      - alert: ConsiliumDiskFull
        expr: consilium_disk_free_bytes < 100 * 1024 * 1024 or consilium_disk_free_inodes < 100
        for: 1m
        annotations:
          summary: The disk of the home at {{ $labels.instance }} is full, or nearly so. Make room.
