/** The `vm key` command, which presses one key on a VM's keyboard and privately shows the user a new screenshot. */
import { z } from 'zod'
import { describeStatus } from '../../src/cluster/guests/describe-guest.ts'
import { getConfirmedState, guestTitle, refuseLocked } from '../../src/cluster/guests/guest.ts'
import { type ActPlan, defineCommand, planAction } from '../../src/core/command.ts'
import { isWorking, judgeGuest } from '../../src/core/evidence/guest-condition.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import { screenErrors } from '../../src/features/screen/errors.ts'
import { functionKeys, keys, normalizeKey, toQemuName } from '../../src/features/screen/keys.ts'
import { listConsoleClicks, readVmWithScreen, visitAndShow } from '../../src/features/screen/screen-card.ts'

export default defineCommand({
  aliases: { en: ['sendkey'], es: ['tecla'] },
  role: 'operator',
  risk: 'changes',
  // Don't wait for these commands, because the key may be what lets a stuck shutdown finish.
  overtakes: ['vm shutdown', 'ct shutdown', 'vm reboot', 'ct reboot'],
  pools: ['guest'],
  permissions: [readPermissions.guests, readPermissions.nodes],
  args: z.object({ guest: arg.guest(), key: arg.choice(keys, normalizeKey) }),
  positionals: ['guest', 'key'],
  text: {
    en: {
      summary: 'Press a key in a VM, and see its screen',
      act: 'Press a key',
      args: { guest: 'Name or VMID', key: 'The key. There are no letters, so that no password goes through a chat' },
      strings: {
        title: 'Send {key} to {guest}',
        reboots: 'Linux reboots at once, without asking. Windows shows its sign-in screen.',
        click: 'Click into the console, and press {key}',
      },
      errors: {
        ...screenErrors.en,
        'bad-argument': {
          says: 'The key must be {wants}. There are no letters, so that no password goes through a chat.',
          hint: 'To type anything else, open the console: `vm console GUEST`',
        },
        'key-paused': {
          says: 'VM {vmid} is paused, so the key would be lost.',
          hint: 'vm resume {vmid}',
          button: 'Resume',
        },
        'key-lost': {
          says: 'VM {vmid} is not running normally ({status}), so the key would be lost.',
          hint: 'why {vmid}',
          button: 'Why?',
        },
      },
    },
    es: {
      summary: 'Presionar una tecla en una VM y ver su pantalla',
      act: 'Presionar una tecla',
      args: { guest: 'Nombre o VMID', key: 'La tecla. No hay letras, para que ninguna contraseña pase por un chat' },
      strings: {
        title: 'Enviar {key} a {guest}',
        reboots: 'Linux se reinicia al instante, sin preguntar. Windows muestra su pantalla de inicio de sesión.',
        click: 'Clic dentro de la consola, y presiona {key}',
      },
      errors: {
        ...screenErrors.es,
        'bad-argument': {
          says: 'La tecla debe ser {wants}. No hay letras, para que ninguna contraseña pase por un chat.',
          hint: 'Para escribir otra cosa, abre la consola: `vm console GUEST`',
        },
        'key-paused': {
          says: 'La VM {vmid} está en pausa, así que la tecla se perdería.',
          hint: 'vm resume {vmid}',
          button: 'Reanudar',
        },
        'key-lost': {
          says: 'La VM {vmid} no funciona con normalidad ({status}), así que la tecla se perdería.',
          hint: 'why {vmid}',
          button: '¿Por qué?',
        },
      },
    },
  },
  phrases: {
    en: [
      '(press|send) a key (on|to) {guest}',
      ['(press|send|hit) enter (on|to) {guest}', 'key:enter'],
      ['(press|send|hit) (esc|escape) (on|to) {guest}', 'key:esc'],
      ['(press|send) ctrl alt (del|delete) (on|to) {guest}', 'key:ctrl-alt-delete'],
      ['(press|send) (ctrl-alt-del|ctrl-alt-delete|ctrl+alt+del) (on|to) {guest}', 'key:ctrl-alt-delete'],
      ...functionKeys.map((key) => [`press ${key} on {guest}`, `key:${key}`] as const),
      ['wake the screen of {guest}', 'key:shift'],
    ],
    es: [
      '(presionar|pulsar|enviar) una tecla (en|a) {guest}',
      ['(presionar|pulsar|enviar) (enter|intro) (en|a) {guest}', 'key:enter'],
      ['(presionar|pulsar|enviar) (esc|escape) (en|a) {guest}', 'key:esc'],
      ['(presionar|pulsar|enviar) ctrl alt supr (en|a) {guest}', 'key:ctrl-alt-delete'],
      ['(presionar|enviar) (ctrl-alt-supr|ctrl+alt+supr) (en|a) {guest}', 'key:ctrl-alt-delete'],
      ...functionKeys.map((key) => [`(presionar|pulsar) ${key} en {guest}`, `key:${key}`] as const),
      ['despertar la pantalla de {guest}', 'key:shift'],
    ],
  },
  examples: [
    { input: 'vm key web1 shift', answers: true },
    { input: 'vm key web1 hello', refuses: 'bad-argument' },
  ],
  async plan(context) {
    const { args, strings, translate, userError } = context
    const { key } = args
    const facts = await readVmWithScreen(context)
    const { guest, state } = facts
    const { vmid, node } = guest

    // Proxmox accepts a key press even if the VM isn't executing, so check that ourselves.
    if (judgeGuest(state) === 'paused') throw userError('key-paused', { vmid })
    if (!isWorking(state)) {
      throw userError('key-lost', { vmid, status: describeStatus(state.status, strings) })
    }

    const plan: Omit<ActPlan, 'kind'> = {
      title: translate('title', { key, guest: guestTitle(guest) }),
      fields: [],
      warnings: [],
      explain: {
        shell: [`qm sendkey ${vmid} ${toQemuName(key)}   # ${node}`],
        clicks: [...listConsoleClicks(context, facts), translate('click', { key })],
      },
      isPrivate: true,
      act: (id) => visitAndShow(context, facts, { id, key }),
    }
    if (key !== 'ctrl-alt-delete') return planAction(plan)

    // Ctrl-Alt-Delete may reboot the VM, so apply the same rules as `vm reboot`. Proxmox itself would send it even
    // during a backup.
    refuseLocked(facts)
    return planAction({ ...plan, risk: 'endangers', warnings: [translate('reboots')], state: getConfirmedState(facts) })
  },
})
