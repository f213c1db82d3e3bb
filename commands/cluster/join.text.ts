/** The texts, phrases and examples of `cluster join`. */
import { forEachLink } from '../../src/cluster/nodes/membership/links.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'

export const text = defineTexts({
  en: {
    summary: 'Join a host to the cluster',
    act: 'Join [a host]',
    aliases: [],
    args: {
      host: 'Its address, such as 10.0.0.4, or the name of a host that `cluster info` lists',
      ...forEachLink(
        (number) => `Address for link ${number}, if the cluster has it. Default: its address in that network`,
      ),
      lose: 'yes: users, tokens and storages that only this host has may be lost',
      fingerprint: 'With an address: SHA-256 of its certificate. Needed if the certificate is your own',
    },
    strings: {
      title: 'Join {host} to cluster {cluster}',
      repair: 'Complete the join of {host} to cluster {cluster}',
      noCertificate:
        '{host} has a vote but no certificate, because its join ended with an error. The job restarts pveproxy on {host}, which creates the certificate.',
      clickRestart: 'On {host}: {host} → System → pveproxy → "Restart"',
      there: '{host} is already a member of {cluster}',
      member: 'Joins through',
      fingerprint: 'Fingerprint of {member}',
      hostFingerprint: 'Its fingerprint',
      endpoint: 'Address of the host',
      nodes: 'Nodes',
      links: 'Links',
      grows: 'The cluster will have {count} nodes. If a check fails, nothing changes.',
      mayLose: 'Users, tokens and storages that only {host} has will be lost.',
      inNetwork: 'its address in the network of {range}',
      loses:
        'A join replaces the users, tokens and storages of {host} with those of the cluster. If {host} has others, the job stops and lists them, unless you give lose:yes.',
      looks:
        "The job checks {host} first: guests, version, clock, addresses and names. If it cannot join, nothing is changed and the cluster's root password is not used.",
      qdevice:
        'Proxmox requires that you remove the QDevice before a node joins. On a node: `pvecm qdevice remove`. Set it up again only for an even number of nodes.',
      routed:
        '{link}: {address} is not in the network {range}. Without a route between them, {host} stays half joined and must be repaired in a shell.',
      readOnly: 'The cluster is read-only for a few seconds.',
      clickInfo: 'On {member}: Datacenter → Cluster → "Join Information" → "Copy Information"',
      clickJoin: 'On {host}: Datacenter → Cluster → "Join Cluster", paste it, type the password, then "Join"',
      compare: 'First compare the fingerprint on its console: `pvenode cert info`',
      receives:
        "It receives root's password, and so controls the cluster. The requester enters passwords outside the chat.",
    },
    errors: {
      'fingerprint-of-listed-host': {
        says: 'The certificate of {host} is set in quorum.yaml. fingerprint: works only with an address.',
        hint: 'cluster join {host}',
      },
    },
  },
  es: {
    summary: 'Unir un equipo al clúster',
    act: 'Unir [un equipo]',
    aliases: ['unir'],
    args: {
      host: 'Su dirección, como 10.0.0.4, o el nombre de un equipo que muestra `cluster info`',
      ...forEachLink(
        (number) => `Dirección para el enlace ${number}, si el clúster lo tiene. Por defecto: la que tiene en esa red`,
      ),
      lose: 'yes: se pueden perder usuarios, tokens y almacenamientos que solo tiene este equipo',
      fingerprint: 'Con una dirección: SHA-256 de su certificado. Necesario si el certificado es propio',
    },
    strings: {
      title: 'Unir {host} al clúster {cluster}',
      repair: 'Completar la unión de {host} al clúster {cluster}',
      noCertificate:
        '{host} tiene voto pero no certificado, porque su unión terminó con un error. El trabajo reinicia pveproxy en {host}, y eso crea el certificado.',
      clickRestart: 'En {host}: {host} → System → pveproxy → «Restart»',
      there: '{host} ya es miembro de {cluster}',
      member: 'Se une a través de',
      fingerprint: 'Huella digital de {member}',
      hostFingerprint: 'Su huella digital',
      endpoint: 'Dirección del equipo',
      nodes: 'Nodos',
      links: 'Enlaces',
      grows: 'El clúster tendrá {count} nodos. Si falla una revisión, nada cambia.',
      mayLose: 'Se perderán los usuarios, tokens y almacenamientos que solo tiene {host}.',
      inNetwork: 'su dirección en la red de {range}',
      loses:
        'Al unirse, los usuarios, tokens y almacenamientos de {host} se reemplazan por los del clúster. Si {host} tiene otros, el trabajo se detiene y los muestra, salvo que indiques lose:yes.',
      looks:
        'El trabajo revisa {host} primero: guests, versión, reloj, direcciones y nombres. Si no puede unirse, no se cambia nada y no se usa la contraseña de root del clúster.',
      qdevice:
        'Proxmox exige que quites el QDevice antes de unir un nodo. En un nodo: `pvecm qdevice remove`. Configúralo de nuevo solo con un número par de nodos.',
      routed:
        '{link}: {address} no está en la red {range}. Sin una ruta entre ambas, {host} queda unido a medias y hay que repararlo en una shell.',
      readOnly: 'El clúster queda en solo lectura unos segundos.',
      clickInfo: 'En {member}: Datacenter → Cluster → «Join Information» → «Copy Information»',
      clickJoin: 'En {host}: Datacenter → Cluster → «Join Cluster», pégala, escribe la contraseña y luego «Join»',
      compare: 'Compara antes la huella digital en su consola: `pvenode cert info`',
      receives:
        'Recibe la contraseña de root, y con ella el control del clúster. Las contraseñas se ingresan fuera del chat.',
    },
    errors: {
      'fingerprint-of-listed-host':
        'El certificado de {host} se define en quorum.yaml. fingerprint: solo funciona con una dirección.',
    },
  },
})

export const phrases: Phrases = {
  en: [
    '(add|join|add a new|add another) (node|server) (|to the cluster)',
    '(add|join|get|put) {name} to the cluster',
    '(add|join) {address}',
    'join {name}',
    '(|add|join|put|get|pull|attach|make|run|use|cluster|I want) {host} (|to the cluster)',
    'is {host} (|ready to) join?',
    ['(add|join) all (nodes|servers) (|to the cluster)', 'host:all'],
    'put a (node|server) in the cluster',
    'pvecm add',
    ['(add|join) (|node) {node}', 'host:{node}'],
    '(grow|expand) the cluster',
  ],
  es: ['(agregar|unir) un nodo al clúster'],
  fillers: {
    en: '{node}, part, ready, both, become, pending, back, go, next, out, start',
    es: 'parte, forme, entre, dentro, sea, sean, formen',
  },
}

export const examples: Example[] = [
  { input: 'cluster join pve2', answers: true },
  { input: 'cluster join pve9', refuses: 'unknown-host' },
  { input: 'cluster join https://10.0.0.4:8006/api2', refuses: 'join-bad-address' },
]
