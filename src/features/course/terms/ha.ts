/**
 * The glossary entries about quorum and high availability, which students look up with the `glossary` command. Each has
 * a `name`, optional synonyms (`also`), a definition (`means`) and a related chat `command`.
 */
import type { GlossaryTerm } from '../glossary.ts'

export const haTerms: readonly GlossaryTerm[] = [
  {
    command: 'quorum',
    en: {
      name: 'Quorum',
      means:
        'More than half of the votes of a cluster. Without quorum a cluster is read-only: nothing can be started or changed. This program is named after it.',
    },
    es: {
      name: 'Quórum',
      means:
        'Más de la mitad de los votos de un clúster. Sin quórum el clúster queda en solo lectura: no se puede iniciar ni cambiar nada. Este programa lleva su nombre.',
    },
  },
  {
    command: 'ha status',
    en: {
      name: 'HA',
      also: ['high availability'],
      means:
        'High availability: when a node fails, its VMs that are managed by HA are restarted on another node, usually in 2 to 4 minutes.',
    },
    es: {
      name: 'HA',
      also: ['alta disponibilidad'],
      means:
        'Alta disponibilidad: cuando un nodo falla, sus VM que tienen HA se reinician en otro nodo, normalmente en 2 a 4 minutos.',
    },
  },
  {
    command: 'ha status',
    en: {
      name: 'Fencing',
      means:
        'Making sure that a failed node no longer runs its VMs, before HA starts them elsewhere. The node resets itself after about a minute without quorum.',
    },
    es: {
      name: 'Fencing',
      also: ['aislamiento'],
      means:
        'Asegurar que un nodo que falló ya no ejecuta sus VM, antes de que HA las inicie en otro. El nodo se reinicia solo tras un minuto sin quórum.',
    },
  },
  {
    command: 'ha rules',
    en: { name: 'Failback', means: 'The return of a VM to its preferred node once that node works again.' },
    es: { name: 'Failback', means: 'El regreso de una VM a su nodo preferido cuando este vuelve a funcionar.' },
  },
  {
    command: 'drill history',
    en: {
      name: 'Drill',
      means: 'A failure caused on purpose, with approval, to measure whether and how fast the VMs come back.',
    },
    es: {
      name: 'Simulacro',
      also: ['drill'],
      means: 'Una falla provocada a propósito y con aprobación, para medir si las VM vuelven y en cuánto tiempo.',
    },
  },
  {
    command: 'incident list',
    en: {
      name: 'Incident',
      means: 'One problem of the cluster, from the first alert until everything runs again, on one card.',
    },
    es: {
      name: 'Incidente',
      means: 'Un problema del clúster, desde la primera alerta hasta que todo vuelve a funcionar, en una sola tarjeta.',
    },
  },
  {
    command: 'quorum',
    en: { name: 'Vote', means: 'What a node adds to the quorum while it is online. Normally each node has one.' },
    es: {
      name: 'Voto',
      means: 'Lo que un nodo aporta al quórum mientras está en línea. Normalmente cada nodo tiene uno.',
    },
  },
  {
    command: 'quorum',
    en: {
      name: 'Expected votes',
      means:
        'The total of which quorum needs more than half. Lowering it is safe only if the missing nodes are certainly off.',
    },
    es: {
      name: 'Votos esperados',
      means:
        'El total del que el quórum necesita más de la mitad. Solo es seguro bajarlo si hay certeza de que los nodos que faltan están apagados.',
    },
  },
  {
    command: 'quorum',
    en: {
      name: 'Split brain',
      also: ['split-brain'],
      means: 'Two separated parts of a cluster both carry on, and damage the same data. Quorum and fencing prevent it.',
    },
    es: {
      name: 'Split brain',
      also: ['cerebro dividido'],
      means:
        'Dos partes separadas de un clúster siguen trabajando y dañan los mismos datos. El quórum y el fencing lo evitan.',
    },
  },
  {
    command: 'quorum',
    en: {
      name: 'QDevice',
      means: 'A small computer outside the cluster that adds a vote, so that one of two nodes can fail.',
    },
    es: {
      name: 'QDevice',
      means: 'Una computadora pequeña, fuera del clúster, que aporta un voto para que pueda fallar uno de dos nodos.',
    },
  },
  {
    command: 'ha group list',
    en: {
      name: 'HA group',
      also: ['node affinity rule'],
      means:
        'The nodes on which HA should run a guest, with their priorities. Proxmox VE 9 calls it a node affinity rule.',
    },
    es: {
      name: 'Grupo de HA',
      also: ['grupo ha', 'regla de afinidad', 'regla de afinidad de nodos'],
      means:
        'Los nodos en los que HA debe ejecutar un guest, con sus prioridades. Proxmox VE 9 lo llama regla de afinidad de nodos.',
    },
  },
  {
    command: 'ha group list',
    en: {
      name: 'Priority',
      also: ['priorities'],
      means: 'The number of a node in an HA group. HA chooses the online node with the highest.',
    },
    es: {
      name: 'Prioridad',
      means: 'El número de un nodo en un grupo de HA. HA elige el nodo en línea que tiene el más alto.',
    },
  },
  {
    command: 'ha status',
    en: {
      name: 'Failover',
      means:
        'HA starts a guest on another node because its own has failed. The guest boots again, so it is down for a while.',
    },
    es: {
      name: 'Failover',
      also: ['conmutación por error'],
      means:
        'HA inicia un guest en otro nodo porque el suyo falló. El guest arranca de nuevo, así que pasa un rato caído.',
    },
  },
  {
    command: 'drill history',
    en: { name: 'Downtime', also: ['outage'], means: 'The time for which a service does not work.' },
    es: { name: 'Tiempo de caída', also: ['caída'], means: 'El tiempo durante el cual un servicio no funciona.' },
  },
  {
    command: 'ha status',
    en: {
      name: 'Watchdog',
      means:
        'A timer that resets a node unless HA keeps renewing it. Without quorum HA cannot, which is how fencing works.',
    },
    es: {
      name: 'Watchdog',
      means:
        'Un temporizador que reinicia el nodo si HA deja de renovarlo. Sin quórum HA no puede hacerlo, y así funciona el fencing.',
    },
  },
  {
    command: 'help impact',
    en: {
      name: 'Single point of failure',
      also: ['spof'],
      means: 'A part whose failure alone stops the service, such as the only NAS, switch or power strip.',
    },
    es: {
      name: 'Punto único de falla',
      means: 'Una pieza cuya falla basta para detener el servicio, como el único NAS, switch o regleta.',
    },
  },
  {
    command: 'ups',
    en: { name: 'UPS', means: 'A battery that keeps servers running during a short power cut.' },
    es: {
      name: 'UPS',
      also: ['sai'],
      means: 'Una batería que mantiene encendidos los servidores durante un corte breve de energía.',
    },
  },
  {
    command: 'help oncall',
    en: { name: 'On call', also: ['on-call'], means: 'The turn of the person who responds to incidents.' },
    es: { name: 'Guardia', means: 'El turno de la persona que atiende los incidentes.' },
  },
]
