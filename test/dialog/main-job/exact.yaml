# Exact commands, which prove that the player can reach each kind of end. The last six need a form.
- site: new
  language: en
  lines: ["cluster join pve3", {yes: "yes"}]
  ends: {joined: [pve3]}
- site: new
  language: en
  lines: ["cluster join pve2", {yes: "yes"}, "cluster join pve3", {yes: "yes"}]
  ends: {joined: [pve2, pve3]}
- site: office
  language: en
  lines: ["vm create app iso:debian-12.iso cores:16 memory:64G disk:500G node:pve3", {yes: "yes"}]
  ends: {created: {app: {iso: debian-12.iso, cores: 16, memoryGb: 64, diskGb: 500, node: pve3}}}
- site: office
  language: en
  lines: ["vm create pc iso:Win11.iso preset:windows-11 disk:120G", {yes: "yes"}]
  ends: {created: {pc: {iso: Win11.iso, diskGb: 120}}}
- site: office
  language: en
  lines: ["vm create app template:debian-base memory:8G disk:50G node:pve2", {yes: "yes"}, "ha add app group:prod", {yes: "yes"}]
  ends: {created: {app: {template: debian-base, memoryGb: 8, diskGb: 50, node: pve2}}, ha: {app: prod}}
- site: office
  language: en
  lines: ["vm clone win2022-tpl erp node:pve3", {yes: "yes"}]
  ends: {created: {erp: {template: win2022-tpl, node: pve3}}}
- site: office
  language: en
  lines: ["ha add db1", {yes: "yes"}, "ha add mail group:office", {yes: "yes"}]
  ends: {ha: {db1: true, mail: office}}
- site: office
  language: en
  lines: ["ha remove web1", {yes: "yes"}]
  ends: {ha: {web1: false}}
- site: office
  language: en
  lines: ["ha group create edge nodes:pve3,pve1", {yes: "yes"}]
  ends: {groups: {edge: [pve1, pve3]}}
- site: office
  language: en
  lines: ["ha group set prod nodes:pve1,pve2,pve3", {yes: "yes"}]
  ends: {groups: {prod: [pve1, pve2, pve3]}}
- site: office
  language: en
  lines: ["ha group delete office", {yes: "yes"}, "ha group delete prod", {yes: "yes"}]
  ends: {groups: {office: false, prod: false}}
- site: office
  language: en
  lines: ["drill run pve1", {yes: "yes"}]
  ends: {drilled: pve1}
- site: office
  language: en
  lines: ["drill run pve2 accept:db1,mail expect:nothing", {yes: "yes"}]
  ends: {drilled: pve2}
- site: office
  language: en
  lines: ["drill run pve3", {yes: "ok"}]
  ends: {drilled: pve3}
- site: office
  language: en
  lines: ["drill run pve1 kind:power", {yes: "yes"}]
  ends: {drilled: pve1}
- site: alert
  language: en
  lines: ["status", {yes: "yes"}, "vm show web1", {yes: "yes"}, "incident ack", {yes: "yes"}]
  ends: {acknowledged: true}
- site: new
  language: en
  lines: ["cluster join", {yes: "yes"}]
  ends: {joined: [pve2]}
- site: office
  language: en
  lines: ["vm create", {yes: "yes"}]
  ends: {created: {app: {iso: ubuntu-24.04-live-server-amd64.iso, memoryGb: 4, diskGb: 40}}}
- site: office
  language: en
  lines: ["vm create", {yes: "yes"}]
  ends: {created: {app: {template: win2022-tpl, node: pve2}}}
- site: office
  language: en
  lines: ["ha add", {yes: "yes"}]
  ends: {ha: {db1: prod}}
- site: office
  language: en
  lines: ["ha group create", {yes: "yes"}]
  ends: {groups: {data: [pve2, pve3]}, ha: {files: data}}
- site: office
  language: en
  lines: ["drill run", {yes: "yes"}]
  ends: {drilled: pve3}
