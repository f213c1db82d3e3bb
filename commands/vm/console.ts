/**
 * The `vm console` command, which replies with a link to a guest's console in the Proxmox web interface: noVNC for a
 * VM, or xterm.js for a container.
 *
 * The link contains no login ticket, so users need their own Proxmox account. The title, the chart and the buttons
 * are those of `vm show`.
 */
import { z } from 'zod'
import { guestTitle } from '../../src/cluster/guests/guest.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { createTranslate } from '../../src/core/language.ts'
import type { Field } from '../../src/core/message.ts'
import { arg } from '../../src/core/values/args.ts'
import type { Guest } from '../../src/proxmox/port.ts'
import { examples, phrases, text } from './console.text.ts'
import show, { guestPageUrl, showGuest } from './show.ts'

/**
 * Builds the console URL, with the same query parameters as `openVNCViewer` in pve-manager and `openXtermJsViewer` in
 * proxmox-widget-toolkit.
 */
function consoleUrl(webUrl: string, { kind, vmid, name, node }: Guest): string {
  const viewer = kind === 'qemu' ? { console: 'kvm', novnc: '1', resize: 'scale' } : { console: 'lxc', xtermjs: '1' }
  return `${webUrl}/?${new URLSearchParams({ ...viewer, vmid: String(vmid), vmname: name, node })}`
}

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  pools: ['guest'],
  permissions: show.permissions ?? [],
  args: z.object({ guest: arg.guest() }),
  positionals: ['guest'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { proxmox, services, caller, translate } = context
    const { card, guest } = await showGuest({
      ...context,
      translate: createTranslate(show.text[caller.language].strings),
    })
    // There is no `guest` if its node isn't responding. The message then explains the problem.
    if (!guest) return answer(card)

    const { fields: _fields, ...heading } = card
    if (guest.template || services.isSimulated)
      return answer({ ...heading, text: translate(guest.template ? 'template' : 'simulated') })

    const link: Field = {
      name: guest.kind === 'qemu' ? 'noVNC' : 'xterm.js',
      value: translate('open', { guest: guestTitle(guest) }),
      url: consoleUrl(proxmox.webUrl, guest),
    }
    const signIn: Field = {
      name: translate('signIn'),
      value: translate('signInFirst'),
      url: guestPageUrl(proxmox.webUrl, guest),
      weight: 'detail',
    }
    return answer({ ...heading, fields: [link, signIn] })
  },
})
