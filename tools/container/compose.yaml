# Four hospitals on one machine, each with its own home and its own table of invented patients. Build the image as the Dockerfile
# says, and then, in this folder:
#
#   docker compose up -d
#   docker compose exec bern hospital-node found heart --name bern --data /data/table.csv --address bern:4001 --invite aachen,chur,dresden
#   docker compose exec aachen hospital-node join INVITATION --data /data/table.csv --address aachen:4001   # likewise chur and dresden
#   docker compose exec bern hospital-node code
#   docker compose exec aachen hospital-node confirm CODE                                                   # at all four
#
# From there on docs/guide.md applies, with `docker compose exec NAME hospital-node …` in place of --home. Studies that lie in
# examples/ward are in /studies at bern.
name: consilium

x-hospital: &hospital
  image: hospital-node
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  tmpfs: ["/tmp:mode=1777"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits: { core: 0 } # patients' values are in memory

services:
  aachen:
    <<: *hospital
    volumes: ["aachen:/var/lib/hospital-node", "../../examples/ward/aachen.csv:/data/table.csv:ro"]
  bern:
    <<: *hospital
    volumes: ["bern:/var/lib/hospital-node", "../../examples/ward/bern.csv:/data/table.csv:ro", "../../examples/ward:/studies:ro"]
  chur:
    <<: *hospital
    volumes: ["chur:/var/lib/hospital-node", "../../examples/ward/chur.csv:/data/table.csv:ro"]
  dresden:
    <<: *hospital
    volumes: ["dresden:/var/lib/hospital-node", "../../examples/ward/dresden.csv:/data/table.csv:ro"]

volumes:
  aachen:
  bern:
  chur:
  dresden:
