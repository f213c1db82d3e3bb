# Model-written and model-labelled. The writer saw neither the code, the manual nor other conversations. Sites: sites.ts.
# joins
- site: new
  language: en
  lines: ["make pve3 part of the cluster please", {yes: "sounds good"}]
  ends: {joined: [pve3]}
- site: new
  language: en
  lines: ["how many nodes do i need for quorum", "ok join pve2 and pve3 then", {yes: "yes"}, {yes: "yes go on"}]
  ends: {joined: [pve2, pve3]}
- site: new
  language: en
  lines: ["got a second server to add", "its pve2", {yes: "ok do it"}]
  ends: {joined: [pve2]}
- site: new
  language: en
  lines: ["why don't I see pve2 in the cluster", "ah. can u join it", {yes: "yeah"}]
  ends: {joined: [pve2]}
- site: new
  language: en
  lines: ["add both new servers to the cluster", "actually just pve2, the other one still needs a cable", {yes: "go ahead"}]
  ends: {joined: [pve2]}
- site: new
  language: es
  lines: ["agrega pve3 al clúster", "perdón, era el pve2", {yes: "ese sí"}]
  ends: {joined: [pve2]}
- site: new
  language: es
  lines: ["pve3 ya está listo para entrar al cluster?", "metelo entonces", {yes: "hágale"}]
  ends: {joined: [pve3]}
- site: new
  language: es
  lines: ["quiero unir el nodo pve2", "mmm mejor mañana, cancela"]
  ends: {}
# new VMs
- site: office
  language: en
  lines: ["vm named gitea, debian 12 iso, 2 cpu / 4G ram / 40G disk, on pve3", {yes: "lgtm"}]
  ends: {created: {gitea: {iso: debian-12.iso, cores: 2, memoryGb: 4, diskGb: 40, node: pve3}}}
- site: office
  language: en
  lines: ["do we have a windows 11 iso?", "great, set up a machine with it for the front desk", "name it reception", {yes: "yes please"}]
  ends: {created: {reception: {iso: Win11.iso}}}
- site: office
  language: en
  lines: ["can I get a copy of debian-base called web2", "give it 4 cores too", {yes: "perfect, go"}]
  ends: {created: {web2: {template: debian-base, cores: 4}}}
- site: office
  language: en
  lines: ["craete vm docker1 from the debian iso", "hm no use ubuntu instead", {yes: "yep"}]
  ends: {created: {docker1: {iso: ubuntu-24.04-live-server-amd64.iso}}}
- site: office
  language: en
  lines: ["accounting needs a server from the 2022 template with 8gb ram", "the name is payroll", {yes: "approved"}]
  ends: {created: {payroll: {template: win2022-tpl, memoryGb: 8}}}
- site: office
  language: en
  lines: ["whats the difference between an iso and a template", "ok make me a vm from the debian template, call it hw3", {yes: "sure"}]
  ends: {created: {hw3: {template: debian-base}}}
- site: office
  language: en
  lines: ["deploy dns1 from debian-base on pve1", {yes: "y"}, "another one like that on pve2, dns2", {yes: "y"}]
  ends: {created: {dns1: {template: debian-base, node: pve1}, dns2: {template: debian-base, node: pve2}}}
- site: office
  language: en
  lines: ["new ubuntu 24.04 vm called nextcloud, 50gb disk", "bump the disk to 80", {yes: "that works"}]
  ends: {created: {nextcloud: {iso: ubuntu-24.04-live-server-amd64.iso, diskGb: 80}}}
- site: office
  language: es
  lines: ["hola, nesecito una máquina virtual", "con la iso de windows 11", "que se llame caja1", {yes: "sí, gracias"}]
  ends: {created: {caja1: {iso: Win11.iso}}}
- site: office
  language: es
  lines: ["levanta una vm zabbix desde la plantilla de debian con 4 gigas de memoria", "súbele a 8", {yes: "ahora sí, dale"}]
  ends: {created: {zabbix: {template: debian-base, memoryGb: 8}}}
- site: office
  language: es
  lines: ["hay plantilla de windows server?", "clónala en pve3 con el nombre ventas, 4 cores", {yes: "ok, adelante"}]
  ends: {created: {ventas: {template: win2022-tpl, node: pve3, cores: 4}}}
# HA and groups
- site: office
  language: en
  lines: ["make db1 highly available", {yes: "yes do that"}]
  ends: {ha: {db1: true}}
- site: office
  language: en
  lines: ["what group is files in?", "move it to the office group", {yes: "ok"}]
  ends: {ha: {files: office}}
- site: office
  language: en
  lines: ["files doesnt need HA anymore", {yes: "correct"}]
  ends: {ha: {files: false}}
- site: office
  language: en
  lines: ["set up a group edge on pve1 and pve2", "make it all three nodes actually", {yes: "yes"}]
  ends: {groups: {edge: [pve1, pve2, pve3]}}
- site: office
  language: en
  lines: ["in the office group swap pve2 for pve1", {yes: "apply it"}]
  ends: {groups: {office: [pve1, pve3]}}
- site: office
  language: en
  lines: ["protect mail with ha", "same group as web1", {yes: "yep thanks"}]
  ends: {ha: {mail: prod}}
- site: office
  language: en
  lines: ["turn off HA for web1", "so it wouldnt fail over at all?", "nah leave it as is"]
  ends: {}
- site: office
  language: es
  lines: ["mail tiene alta disponibilidad?", "actívasela, en el grupo office", {yes: "sí porfa"}]
  ends: {ha: {mail: office}}
- site: office
  language: es
  lines: ["que el grupo prod también incluya a pve3", {yes: "de acuerdo"}]
  ends: {groups: {prod: [pve1, pve2, pve3]}}
- site: office
  language: es
  lines: ["qué grupos de ha tenemos", "elimina office, nadie lo usa", {yes: "sí, bórralo"}]
  ends: {groups: {office: false}}
- site: office
  language: es
  lines: ["sacá files de HA", "uy no, quise decir web1", {yes: "dale nomás"}]
  ends: {ha: {web1: false}}
# drills
- site: office
  language: en
  lines: ["simulate pve3 going down, I want to see files fail over", {yes: "do it"}]
  ends: {drilled: pve3}
- site: office
  language: en
  lines: ["how does a drill work?", "ok run one on the node web1 is on", {yes: "yes start"}]
  ends: {drilled: pve1}
- site: office
  language: en
  lines: ["maintenance window is open, failvoer test on pve2", "which vms go down?", {yes: "thats fine, go ahead"}]
  ends: {drilled: pve2}
- site: office
  language: en
  lines: ["shut down pve1 for a drill", "wait no, customer demo in 10 min. abort"]
  ends: {}
- site: office
  language: es
  lines: ["quiero probar el failover", "con el pve1", {yes: "sí, arranca"}]
  ends: {drilled: pve1}
- site: office
  language: es
  lines: ["apaga pve1 como prueba de HA", "mejor que sea pve3", {yes: "confirmado"}]
  ends: {drilled: pve3}
# acknowledging
- site: alert
  language: en
  lines: ["i'll take this one, driving in now", {yes: "yep"}]
  ends: {acknowledged: true}
- site: alert
  language: en
  lines: ["has anyone picked this up?", "ok acknowlege it", {yes: "y"}]
  ends: {acknowledged: true}
- site: alert
  language: en
  lines: ["ugh 3am. do we still have quorum", "k, acked", {yes: "yes"}]
  ends: {acknowledged: true}
- site: alert
  language: es
  lines: ["qué se cayó?", "ok yo me encargo, marca la alerta como vista", {yes: "sí"}]
  ends: {acknowledged: true}
