# Model-written and model-labelled. The writer saw neither the code, the manual nor other conversations. Sites: sites.ts.
# joins
- site: new
  language: en
  lines: ["just finished racking pve2, can you bring it into the cluster", {yes: "yep go ahead"}]
  ends: {joined: [pve2]}
- site: new
  language: en
  lines: ["is pve3 a member yet?", "ok add it", {yes: "yes"}]
  ends: {joined: [pve3]}
- site: new
  language: en
  lines: ["join pve2", "sorry wrong box, pve3", {yes: "thats the one, go"}]
  ends: {joined: [pve3]}
- site: new
  language: en
  lines: ["add pve2 to the clsuter", {yes: "y"}, "same for pve3", {yes: "y"}]
  ends: {joined: [pve2, pve3]}
- site: new
  language: en
  lines: ["lets get pve3 joined", "does that wipe anything on it?", "hmm hold off, I want to check with Dana first"]
  ends: {}
- site: new
  language: es
  lines: ["buenas, me sumas el pve2 al cluster porfa", {yes: "sí, dale"}]
  ends: {joined: [pve2]}
- site: new
  language: es
  lines: ["qué servidores faltan por unir?", "une los dos", {yes: "sí"}, {yes: "adelante"}]
  ends: {joined: [pve2, pve3]}
- site: new
  language: es
  lines: ["ya quedó instalado pve3, hay que integrarlo", "se tarda mucho?", {yes: "va, hazlo"}]
  ends: {joined: [pve3]}
# new VMs
- site: office
  language: en
  lines: ["spin up wiki from debian-base", {yes: "looks good"}]
  ends: {created: {wiki: {template: debian-base}}}
- site: office
  language: en
  lines: ["need an ubuntu box, 4 cores 8 gigs ram 60 gig disk", "call it ci-runner", {yes: "do it"}]
  ends: {created: {ci-runner: {iso: ubuntu-24.04-live-server-amd64.iso, cores: 4, memoryGb: 8, diskGb: 60}}}
- site: office
  language: en
  lines: ["what templates do we have", "clone the windows one, name dc2", "on pve3 pls", {yes: "ok"}]
  ends: {created: {dc2: {template: win2022-tpl, node: pve3}}}
- site: office
  language: en
  lines: ["new vm testpc off the Win11 iso with 8GB memory", "actually make that 6", {yes: "yes create it"}]
  ends: {created: {testpc: {iso: Win11.iso, memoryGb: 6}}}
- site: office
  language: en
  lines: ["hi, i need a vm for my networking class", "the debian 12 iso", "netlab", {yes: "yes thank you"}]
  ends: {created: {netlab: {iso: debian-12.iso}}}
- site: office
  language: en
  lines: ["create grafna from the debian template, 2 vcpu", "typo, name should be grafana", {yes: "confirm"}]
  ends: {created: {grafana: {template: debian-base, cores: 2}}}
- site: office
  language: en
  lines: ["make a vm called scratch from the ubuntu iso", "nvm I'll just run it on my laptop"]
  ends: {}
- site: office
  language: es
  lines: ["créame una vm que se llame facturacion con la plantilla win2022-tpl", {yes: "sí por favor"}]
  ends: {created: {facturacion: {template: win2022-tpl}}}
- site: office
  language: es
  lines: ["que isos hay?", "armame una maquina con la de ubuntu, 2 nucleos y 4 de ram", "ponele pruebas", {yes: "de una"}]
  ends: {created: {pruebas: {iso: ubuntu-24.04-live-server-amd64.iso, cores: 2, memoryGb: 4}}}
- site: office
  language: es
  lines: ["clona debian-base como proxy1 en pve1", "mejor en el pve2", {yes: "así está bien"}]
  ends: {created: {proxy1: {template: debian-base, node: pve2}}}
- site: office
  language: es
  lines: ["ocupo una virtual nueva con debian-12.iso, nombre respaldos", "ah y con disco de 100 gb", {yes: "listo, créala"}]
  ends: {created: {respaldos: {iso: debian-12.iso, diskGb: 100}}}
# HA and groups
- site: office
  language: en
  lines: ["is db1 covered by HA?", "put it in prod then", {yes: "yes pls"}]
  ends: {ha: {db1: prod}}
- site: office
  language: en
  lines: ["I want mail to come back on another node if its host dies. no group needed", {yes: "sure"}]
  ends: {ha: {mail: true}}
- site: office
  language: en
  lines: ["take web1 out of ha", "it stays running right?", {yes: "ok go ahead"}]
  ends: {ha: {web1: false}}
- site: office
  language: en
  lines: ["which nodes are in prod", "add pve3 too", {yes: "yup"}]
  ends: {groups: {prod: [pve1, pve2, pve3]}}
- site: office
  language: en
  lines: ["anything using the office group?", "get rid of it", {yes: "yes delete"}]
  ends: {groups: {office: false}}
- site: office
  language: en
  lines: ["new ha group called data with pve2 + pve3", {yes: "ok"}, "now stick db1 in there", {yes: "ok"}]
  ends: {groups: {data: [pve2, pve3]}, ha: {db1: data}}
- site: office
  language: en
  lines: ["enable HA on db1 and mail, group office", "wait, only mail", {yes: "go"}]
  ends: {ha: {mail: office}}
- site: office
  language: es
  lines: ["cuáles vms no tienen HA?", "mete las dos al grupo prod", {yes: "sí"}, {yes: "sí, también"}]
  ends: {ha: {db1: prod, mail: prod}}
- site: office
  language: es
  lines: ["quitale la alta disponibilidad a files", {yes: "confirmo"}]
  ends: {ha: {files: false}}
- site: office
  language: es
  lines: ["crea un grupo de HA llamado criticos", "con pve1 y pve3", {yes: "correcto"}]
  ends: {groups: {criticos: [pve1, pve3]}}
- site: office
  language: es
  lines: ["borra el grupo office", "no espera, déjalo, lo vamos a usar el lunes"]
  ends: {}
# drills
- site: office
  language: en
  lines: ["run a failover drill on pve1", {yes: "yes, shut it down"}]
  ends: {drilled: pve1}
- site: office
  language: en
  lines: ["whats running on pve3", "cool, power it off as a failover test", {yes: "go for it"}]
  ends: {drilled: pve3}
- site: office
  language: en
  lines: ["drill pve2", "oh db1 lives there. do pve3 instead", {yes: "yes"}]
  ends: {drilled: pve3}
- site: office
  language: en
  lines: ["boss wants proof that failover works, can we test it", "pve1", {yes: "proceed"}]
  ends: {drilled: pve1}
- site: office
  language: es
  lines: ["hagamos un simulacro de caída con pve3", {yes: "sí, apágalo"}]
  ends: {drilled: pve3}
- site: office
  language: es
  lines: ["qué pasa con web1 si se cae pve1?", "probémoslo, haz el simulacro", {yes: "dale"}]
  ends: {drilled: pve1}
# acknowledging
- site: alert
  language: en
  lines: ["ack, grabbing my laptop", {yes: "yes"}]
  ends: {acknowledged: true}
- site: alert
  language: en
  lines: ["what happened", "is web1 ok?", "alright I'm on it", {yes: "yeah"}]
  ends: {acknowledged: true}
- site: alert
  language: en
  lines: ["seen it, you can stop paging me", {yes: "yes"}]
  ends: {acknowledged: true}
- site: alert
  language: es
  lines: ["enterado, ya lo estoy revisando", {yes: "sí"}]
  ends: {acknowledged: true}
