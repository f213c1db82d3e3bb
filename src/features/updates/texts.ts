/** The English and Spanish step names, status lines and error messages of `node update`. */
import { lossErrors } from '../../cluster/ceph/texts.ts'
import { installErrors } from '../../cluster/hosts/packages/texts.ts'
import { createErrorFactory } from '../../core/errors.ts'
import { defineTexts } from '../../core/language.ts'

export const updateTexts = defineTexts({
  en: {
    steps: {
      refresh: 'Look for updates',
      check: 'Check that all is healthy',
      drained: 'Check where the guests run',
      time: 'Read the time of the node',
      install: 'Install the updates',
      kernel: 'Check whether a reboot is needed',
      healthy: 'Wait until all is healthy again',
      start: 'Start the guests that were shut down',
      stop: 'Shut down the guests that were off',
      return: 'Plan the return of the guests',
      verify: 'Check the guests and measure their downtime',
    },
    done: '{result}',
    strings: {
      updated: 'Update finished. Nodes updated: {count}',
      nothingToDo: 'No updates to install',
      nodeByNode: 'One node at a time',
      nodesDone: '{done} of {count} nodes updated',
      upToDate: 'Up to date',
      startedByBoot: '{name} was off, and the boot of {node} has started it. To shut it down: `vm shutdown {vmid}`',
      bootStartsUnknown: 'It is unknown whether the boot of {node} has started guests that were off: {reason}',
      notStarted: 'Not started. Updates: {count}',
      // The state of a single node, shown next to its name. The keys of the phases match those in `update-node.ts`.
      check: 'Checking the cluster',
      drain: 'Migrating its guests to other nodes',
      install: 'Installing',
      paste: 'Paste this as root in its shell. The update then continues by itself: `{line}`',
      reboot: 'Rebooting',
      recover: 'Waiting until it is healthy',
      undrain: 'Migrating its guests back',
      verify: 'Checking its guests',
      stopped: 'The update stopped here',
      rebooted: 'Proxmox VE {version}, rebooted with kernel {kernel}. Packages installed: {count}',
      notRebooted: 'Proxmox VE {version}, without a reboot. Packages installed: {count}',
      rebootPending: '{node} needs a reboot for kernel {newKernel}: `node update {node}`',
      keptBack:
        'apt kept back these updates on {node}: {packages}. Look for packages on hold with `apt-mark showhold`.',
      notReturned: 'Not migrated back to {node}: {name} {value}',
      guest: 'Guest',
      downtime: 'Downtime',
      unknown: 'unknown',
      moreGuests: '{count} more',
      notLonger: 'not longer',
      // What a failed update leaves behind, and how to deal with it.
      leftOffline: 'Node {node} is offline.',
      leftDrained: 'Node {node} is still drained. To only migrate its guests back: `node undrain {node}`',
      leftStopped: '{name} is not running. Once its node is online: `vm start {vmid}`',
      leftToDo: 'No further node is updated until you continue: `{retryLine}`',
    },
    errors: {
      ...installErrors.en,
      ...lossErrors.en,
      'update-ceph-degraded': {
        says: 'Ceph lacks copies of some data. An update needs all of them.',
        hint: 'ceph status',
      },
      'update-running': { says: 'Another update of this cluster has not ended: job {job}.', hint: 'job show {job}' },
      'update-no-quorum': { says: 'The cluster has no quorum, so no node can be updated.', hint: 'quorum' },
      'update-node-offline': {
        says: 'Node {node} is offline, and the update cannot go on without it.',
        hint: 'node status {node}',
      },
      'update-votes-unread': {
        says: 'The votes could not be read, so it is unknown whether the cluster can do without a node.',
        hint: 'quorum',
      },
      'update-loses-quorum': {
        says: 'The cluster would lose quorum without {node}. It needs another node first or, with an even number of nodes, a QDevice that votes on each.',
        hint: 'quorum',
      },
      'update-ha-guest': { says: 'Guest {guest} is in the HA state {state}.', hint: 'why {guest}' },
      'update-ha-service': { says: 'The HA service of {node} does not report.', hint: 'ha status' },
      'update-ha-policy': {
        says: '{name} cannot migrate, but with the shutdown policy {policy} HA would try to move it. Shut it down first.',
        hint: 'vm shutdown {guest}',
      },
      'update-storage-missing': {
        says: 'Storage {storage} is not available on {node} after the update.',
        hint: 'storage show {storage}',
      },
      'update-repositories': {
        says: '{node} could not refresh its package lists. Nothing was installed.',
        hint: 'node check {node}',
      },
      'update-major': {
        says: 'The repositories of {node} lead to Proxmox VE {version}. A major upgrade is done by hand, with the guide of Proxmox.',
        hint: 'node check {node}',
      },
      'update-stops-guests': {
        says: '{node} is the only node, so its guests are down while it reboots for a new kernel.',
        hint: 'To accept that: `{next}`. To reboot later: `node update reboot:false`',
      },
      'update-cannot-drain': { says: '{node} cannot be drained: {stays}', hint: '{next}' },
      'update-guests-left': {
        says: '{node} was not rebooted, because guests are still on it: {guests}.',
        hint: 'why {guest}',
      },
      'update-guests-down': { says: 'Not running after the migration: {guests}.', hint: 'why {guest}' },
      'update-guests-away': {
        says: '{node} is updated, but these guests do not run on it again: {guests}.',
        hint: 'why {guest}',
      },
      'update-old-kernel': {
        says: '{node} booted kernel {kernel} instead of {newKernel}. Look for a pinned kernel with `proxmox-boot-tool kernel list`, or continue without reboots.',
        hint: '{retryLine} reboot:false',
      },
    },
  },
  es: {
    steps: {
      refresh: 'Buscar actualizaciones',
      check: 'Comprobar que todo está en orden',
      drained: 'Comprobar dónde funcionan los guests',
      time: 'Leer la hora del nodo',
      install: 'Instalar las actualizaciones',
      kernel: 'Comprobar si hay que reiniciar',
      healthy: 'Esperar a que todo vuelva a estar en orden',
      start: 'Iniciar los guests que se apagaron',
      stop: 'Apagar los guests que estaban detenidos',
      return: 'Planear la vuelta de los guests',
      verify: 'Comprobar los guests y medir su caída',
    },
    done: '{result}',
    strings: {
      updated: 'Actualización terminada. Nodos actualizados: {count}',
      nothingToDo: 'No hay actualizaciones que instalar',
      nodeByNode: 'Un nodo a la vez',
      startedByBoot:
        '{name} no estaba en ejecución, y se inició al arrancar {node}. Para apagar el guest: `vm shutdown {vmid}`',
      bootStartsUnknown: 'No se sabe si al arrancar {node} se iniciaron guests que estaban detenidos: {reason}',
      nodesDone: '{done} de {count} nodos actualizados',
      upToDate: 'Al día',
      notStarted: 'Sin empezar. Actualizaciones: {count}',
      check: 'Comprobando el clúster',
      drain: 'Migrando sus guests a otros nodos',
      install: 'Instalando',
      paste: 'Pega esto como root en su shell. Luego la actualización continúa sola: `{line}`',
      reboot: 'Reiniciando',
      recover: 'Esperando a que funcione bien',
      undrain: 'Trayendo de vuelta sus guests',
      verify: 'Comprobando sus guests',
      stopped: 'La actualización se detuvo aquí',
      rebooted: 'Proxmox VE {version}, reiniciado con el kernel {kernel}. Paquetes instalados: {count}',
      notRebooted: 'Proxmox VE {version}, sin reiniciar. Paquetes instalados: {count}',
      rebootPending: '{node} necesita un reinicio para el kernel {newKernel}: `node update {node}`',
      keptBack:
        'apt retuvo estas actualizaciones en {node}: {packages}. Busca paquetes retenidos con `apt-mark showhold`.',
      notReturned: 'No volvió a {node}: {name} {value}',
      guest: 'Guest',
      downtime: 'Caída',
      unknown: 'desconocida',
      moreGuests: '{count} más',
      notLonger: 'igual o menor',
      leftOffline: 'El nodo {node} está fuera de línea.',
      leftDrained: 'El nodo {node} sigue vaciado. Para solo traer de vuelta sus guests: `node undrain {node}`',
      leftStopped: '{name} no está en ejecución. Cuando su nodo esté en línea: `vm start {vmid}`',
      leftToDo: 'No se actualiza ningún otro nodo hasta que continúes: `{retryLine}`',
    },
    errors: {
      ...installErrors.es,
      ...lossErrors.es,
      'update-ceph-degraded': 'A Ceph le faltan copias de algunos datos. Para actualizar se necesitan todas.',
      'update-running': 'Otra actualización de este clúster no ha terminado: trabajo {job}.',
      'update-no-quorum': 'El clúster no tiene quórum, así que no se puede actualizar ningún nodo.',
      'update-node-offline': 'El nodo {node} está fuera de línea, y la actualización no puede seguir sin él.',
      'update-votes-unread':
        'No se pudieron leer los votos, así que no se sabe si el clúster puede prescindir de un nodo.',
      'update-loses-quorum':
        'El clúster perdería el quórum sin {node}. Primero necesita otro nodo o, con un número par de nodos, un QDevice que vote en cada uno.',
      'update-ha-guest': 'El guest {guest} está en el estado de HA {state}.',
      'update-ha-service': 'El servicio de HA de {node} no responde.',
      'update-ha-policy':
        '{name} no puede migrar, pero con la política de apagado {policy} HA intentaría moverlo. Apágalo primero.',
      'update-storage-missing': 'El almacenamiento {storage} no está disponible en {node} después de actualizar.',
      'update-repositories': '{node} no pudo actualizar sus listas de paquetes. No se instaló nada.',
      'update-major':
        'Los repositorios de {node} llevan a Proxmox VE {version}. Un cambio de versión mayor se hace a mano, con la guía de Proxmox.',
      'update-stops-guests': {
        says: '{node} es el único nodo, así que sus guests quedan apagados mientras se reinicia por un kernel nuevo.',
        hint: 'Para aceptarlo: `{next}`. Para reiniciar después: `node update reboot:false`',
      },
      'update-cannot-drain': 'No se puede vaciar {node}: {stays}',
      'update-guests-left': '{node} no se reinició porque aún tiene guests: {guests}.',
      'update-guests-down': 'Sin funcionar después de la migración: {guests}.',
      'update-guests-away': '{node} está actualizado, pero estos guests no volvieron a funcionar en él: {guests}.',
      'update-old-kernel':
        '{node} arrancó con el kernel {kernel} en vez de {newKernel}. Busca un kernel fijado con `proxmox-boot-tool kernel list`, o continúa sin reinicios.',
    },
  },
})

export const updateError = createErrorFactory(updateTexts.en.errors)
