/**
 * Builds the chat messages for the alarm that we raise when Redis stops accepting writes. They have no buttons, because
 * we couldn't store a click.
 *
 * Without Redis, Quorum can't shut a cluster down during a power cut. The on-battery message therefore lists the shell
 * commands with which an admin can do it by hand.
 */
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import type { Field, Message } from '../../core/message.ts'
import { describeBattery } from '../../features/power/nut/texts.ts'
import type { Notice } from './store-outage.ts'

const en = {
  title: 'Quorum cannot store anything: {reason}',
  text: 'Until this is fixed, Quorum announces no failures, runs no commands or jobs, and shuts nothing down in a power cut. Watch your clusters in Proxmox.\nWhat to do: {step}',
  faults: {
    disk: {
      reason: 'Redis cannot write to its disk',
      step: 'the disk is probably full (MISCONF). Check with `df -h` on the machine of Redis, and free some space.',
    },
    memory: { reason: 'Redis is out of memory', step: 'raise `maxmemory` in Redis. Do not delete its keys.' },
    'read-only': {
      reason: 'Redis is read-only',
      step: 'check that REDIS_URL names the primary, and that its replicas are connected.',
    },
    unreachable: {
      reason: 'Redis is stopped or unreachable',
      step: 'start Redis. If it does not start, look for a full disk with `df -h`. If it runs, check the network and the password.',
    },
    hanging: {
      reason: 'Redis does not answer',
      step: 'check the load, the disk and the network of its machine. Restart Redis unless it is loading its data.',
    },
    refused: { reason: 'Redis refuses to write', step: "read the answer of Redis in Quorum's log." },
  },
  recovered: {
    title: 'Quorum can store again',
    text: 'Redis takes writes again. Workers continue their jobs, follow any UPS and announce what is still broken. Type refused commands again.',
  },
  battery: {
    title: '{cluster} is on battery: shut down by hand',
    text: 'Battery: {battery}\nQuorum cannot store anything, so it will not shut the cluster down. Unless Redis or the power is back in time, do it as root on the nodes, HA guests first.',
  },
  mains: {
    title: 'Power is back for {cluster}',
    text: 'No shutdown is needed now. Start by hand what you have stopped: Quorum still cannot store anything.',
  },
  steps: {
    stopHa: '1. On one node, stop the HA guests',
    stopOthers: '2. On every node, stop the other guests',
    wait: '3. Repeat until no service is started or stopping',
    ceph: '4. With Ceph only, on one node',
    powerOff: '5. On every node, Ceph monitors last',
    restoreCeph: 'After the next boot, with Ceph only',
    restoreHa: 'After the next boot, on the node of step 1',
  },
  nodes: 'Nodes',
} as const

const texts = defineTexts({
  en,
  es: {
    title: 'Quorum no puede guardar nada: {reason}',
    text: 'Hasta que se resuelva, Quorum no anuncia fallas, no ejecuta comandos ni trabajos y no apaga nada en un corte de energía. Vigila tus clústeres en Proxmox.\nQué hacer: {step}',
    faults: {
      disk: {
        reason: 'Redis no puede escribir en su disco',
        step: 'es probable que el disco esté lleno (MISCONF). Revísalo con `df -h` en la máquina de Redis y libera espacio.',
      },
      memory: { reason: 'Redis se quedó sin memoria', step: 'aumenta `maxmemory` en Redis. No borres sus claves.' },
      'read-only': {
        reason: 'Redis es de solo lectura',
        step: 'revisa que REDIS_URL apunte al primario y que sus réplicas estén conectadas.',
      },
      unreachable: {
        reason: 'Redis está detenido o inaccesible',
        step: 'inicia Redis. Si no inicia, busca un disco lleno con `df -h`. Si está en ejecución, revisa la red y la contraseña.',
      },
      hanging: {
        reason: 'Redis no responde',
        step: 'revisa la carga, el disco y la red de su máquina. Reinicia Redis, salvo que esté cargando sus datos.',
      },
      refused: { reason: 'Redis rechaza las escrituras', step: 'lee la respuesta de Redis en el log de Quorum.' },
    },
    recovered: {
      title: 'Quorum puede guardar de nuevo',
      text: 'Redis vuelve a aceptar escrituras. Los workers continúan sus trabajos, vigilan el UPS si lo hay y anuncian lo que sigue fallando. Escribe otra vez los comandos rechazados.',
    },
    battery: {
      title: '{cluster} funciona con batería: apágalo a mano',
      text: 'Batería: {battery}\nQuorum no puede guardar nada, así que no apagará el clúster. Si ni Redis ni la energía vuelven a tiempo, hazlo como root en los nodos, primero los guests con HA.',
    },
    mains: {
      title: 'Volvió la energía de {cluster}',
      text: 'Ya no hace falta apagar. Inicia a mano lo que detuviste: Quorum aún no puede guardar nada.',
    },
    steps: {
      stopHa: '1. En un nodo, detén los guests con HA',
      stopOthers: '2. En cada nodo, detén los demás guests',
      wait: '3. Repite hasta que ningún servicio esté iniciado o deteniéndose',
      ceph: '4. Solo con Ceph, en un nodo',
      powerOff: '5. En cada nodo, al final los monitores de Ceph',
      restoreCeph: 'Tras el próximo arranque, solo con Ceph',
      restoreHa: 'Tras el próximo arranque, en el nodo del paso 1',
    },
    nodes: 'Nodos',
  },
})

/**
 * The commands for a manual shutdown and for the next boot, in order. They are fixed strings, so they need no data from
 * the cluster and contain no user input.
 *
 * HA guests are stopped first, because a node that loses quorum while running one is reset. `stopHa` picks the active
 * services from `ha-manager status`, which prints lines like `service vm:100 (pve1, started)`, and saves their IDs in
 * `/root/ha-stopped` for `restoreHa`. The `noout` flag keeps Ceph from rebalancing while the nodes are off.
 */
const shellLines: Record<keyof typeof en.steps, string> = {
  stopHa:
    "ha-manager status | awk '/^service .*(started|starting|migrate|relocate|fence|recovery|freeze|queued)[)]/ {print $2}' | tee -a /root/ha-stopped | xargs -I% ha-manager set % --state stopped",
  stopOthers: 'pvenode stopall',
  wait: 'ha-manager status',
  ceph: 'pvesh set /cluster/ceph/flags/noout --value 1',
  powerOff: 'systemctl poweroff',
  restoreCeph: 'pvesh set /cluster/ceph/flags/noout --value 0',
  restoreHa: 'xargs -I% ha-manager set % --state started < /root/ha-stopped && rm /root/ha-stopped',
}

export function describeNotice(notice: Notice, language: Language, nodeNames: readonly string[]): Message {
  const strings = texts[language]

  switch (notice.kind) {
    case 'cannot-store': {
      const fault = strings.faults[notice.fault]
      return { state: 'failed', title: interpolate(strings.title, fault), text: interpolate(strings.text, fault) }
    }
    case 'on-battery':
      return {
        state: 'failed',
        title: interpolate(strings.battery.title, { cluster: notice.cluster }),
        text: interpolate(strings.battery.text, { battery: describeBattery(notice.status, language) }),
        fields: listSteps(language, nodeNames),
      }
    case 'on-mains':
      return {
        state: 'warning',
        title: interpolate(strings.mains.title, { cluster: notice.cluster }),
        text: strings.mains.text,
      }
    case 'stores-again':
      return { state: 'ok', ...strings.recovered }
  }
}

function listSteps(language: Language, nodeNames: readonly string[]): Field[] {
  const { steps, nodes } = texts[language]
  const fields = Object.entries(shellLines).map(([step, value]) => ({ name: steps[step as keyof typeof steps], value }))
  if (nodeNames.length > 0) fields.unshift({ name: nodes, value: nodeNames.join(', ') })
  return fields
}
