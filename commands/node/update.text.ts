/** The texts, phrases and examples of `node update`. */
import { repositoryErrors } from '../../src/cluster/hosts/packages/repositories.ts'
import { nodeGuardTexts } from '../../src/cluster/nodes/guard/texts.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { updateTexts } from '../../src/features/updates/texts.ts'

export const text = defineTexts({
  en: {
    summary: 'Install updates node by node; an admin requests it and another person approves',
    act: 'Update [the nodes]',
    aliases: ['upgrade'],
    args: {
      node: 'One node. Default: all',
      local: 'Also migrate guests with disks on local storage; their disks are copied',
      shutdown: 'Shut down guests that cannot migrate while their node reboots',
      reboot: 'false: do not reboot for a new kernel',
      root: 'false: show the line to paste, even if a root worker runs',
    },
    strings: {
      title: 'Update {nodes}',
      moves: 'Guests that migrate and return: {count}',
      drained: 'Is drained. It gets its guests back after the update.',
      steps: updateTexts.en.strings.nodeByNode,
      withReboot: 'Check quorum and Ceph, drain, install, reboot for a new kernel, migrate the guests back',
      withoutReboot: 'Check quorum and Ceph, drain, install, migrate the guests back',
      aloneWithReboot: 'Install, and reboot for a new kernel',
      aloneWithoutReboot: 'Install, without a reboot',
      aloneClick: 'Under "Updates" of {node} click "Refresh" and "Upgrade". For a new kernel, "Reboot"',
      installation: 'Installation',
      byRoot: 'By the root worker',
      byPaste: 'By you: one line to paste on each node',
      restarts: 'Containers restart when they leave and when they return: {guests}',
      absent: 'Offline, and not updated: {nodes}',
      copies: 'Local disks are copied twice: {guests}',
      shutDown: 'Down while their node reboots: {guests}',
      ownNode: 'Quorum itself runs on one of these nodes. The update continues only if Quorum starts at boot.',
      click:
        'Right-click {node}, "Bulk Migrate". Under "Updates" click "Refresh" and "Upgrade". For a new kernel, "Reboot". Migrate the guests back',
    },
    errors: { ...updateTexts.en.errors, ...nodeGuardTexts.en.errors, ...repositoryErrors },
  },
  es: {
    summary: 'Instalar actualizaciones nodo por nodo; lo pide un admin y lo aprueba otra persona',
    act: 'Actualizar [los nodos]',
    aliases: ['actualizar'],
    args: {
      node: 'Un nodo. Por defecto: todos',
      local: 'Migrar también los guests con discos en almacenamiento local; sus discos se copian',
      shutdown: 'Apagar los guests que no pueden migrar mientras su nodo se reinicia',
      reboot: 'false: no reiniciar por un kernel nuevo',
      root: 'false: mostrar la línea para pegar, aunque haya un worker con root',
    },
    strings: {
      title: 'Actualizar {nodes}',
      moves: 'Guests que migran y vuelven: {count}',
      drained: 'Está vaciado. Sus guests vuelven después de actualizarlo.',
      steps: updateTexts.es.strings.nodeByNode,
      withReboot:
        'Comprobar quórum y Ceph, vaciar, instalar, reiniciar si hay kernel nuevo, traer de vuelta los guests',
      withoutReboot: 'Comprobar quórum y Ceph, vaciar, instalar, traer de vuelta los guests',
      aloneWithReboot: 'Instalar, y reiniciar si hay kernel nuevo',
      aloneWithoutReboot: 'Instalar, sin reiniciar',
      aloneClick: 'En «Updates» de {node} haz clic en «Refresh» y «Upgrade». Con un kernel nuevo, «Reboot»',
      installation: 'Instalación',
      byRoot: 'La hace el worker con root',
      byPaste: 'La haces tú: una línea para pegar en cada nodo',
      restarts: 'Los contenedores se reinician al salir y al volver: {guests}',
      absent: 'Fuera de línea, y sin actualizar: {nodes}',
      copies: 'Los discos locales se copian dos veces: {guests}',
      shutDown: 'Apagados mientras su nodo se reinicia: {guests}',
      ownNode: 'Quorum se ejecuta en uno de estos nodos. La actualización solo continúa si Quorum inicia al arrancar.',
      click:
        'Clic derecho en {node}, «Bulk Migrate». En «Updates» haz clic en «Refresh» y «Upgrade». Con un kernel nuevo, «Reboot». Migra los guests de vuelta',
    },
    errors: { ...updateTexts.es.errors, ...nodeGuardTexts.es.errors, ...repositoryErrors },
  },
})

export const phrases: Phrases = {
  en: [
    '(update|install updates on|apply updates to) (|the nodes|the servers|the cluster|everything|{node})',
    '(run|make) updates',
    // These count as one request, because an update already includes the drain and any reboot for a new kernel.
    '(update and reboot|drain and update|drain and update and reboot) (the nodes|everything|{node})',
    'apt upgrade',
  ],
  es: ['actualizar (los nodos|{node})'],
}

export const examples: Example[] = [
  { input: 'node update local:true', plans: 'node-update' },
  { input: 'node update pve3', plans: 'node-update' },
  { input: 'node update pve9', refuses: 'unknown-node' },
]
