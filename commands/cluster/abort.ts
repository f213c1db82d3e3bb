import { z } from 'zod'
import { act, defineCommand } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { abortShortcut } from '../../src/features/power/answers/countdown-words.ts'

/** Does what Abort on the card of a power cut does. It does not ask Proxmox. */
export default defineCommand({
  aliases: { es: ['abortar'] },
  role: 'operator',
  risk: 'changes',
  args: z.object({}),
  text: {
    en: {
      summary: 'Abort the countdown to the shutdown in a power cut',
      args: {},
      words: { title: 'Abort the shutdown of {cluster}', click: 'Press Abort on the card of the power failure' },
      refusals: { 'no-countdown': { says: 'No countdown to a shutdown is running.', hint: 'ups' } },
    },
    es: {
      summary: 'Abortar la cuenta regresiva del apagado en un corte de energía',
      args: {},
      words: { title: 'Abortar el apagado de {cluster}', click: 'Pulsa Abortar en la tarjeta del corte de energía' },
      refusals: { 'no-countdown': { says: 'No hay ninguna cuenta regresiva para un apagado.', hint: 'ups' } },
    },
  },
  phrases: {
    en: ['(abort|stop) the countdown'],
    es: ['(abortar|detener) la cuenta regresiva'],
  },
  shortcut: abortShortcut,
  examples: [{ say: 'cluster abort', refuses: 'no-countdown' }],
  async plan({ cluster, channel, asker, say, services }) {
    const { upsCountdowns } = services
    const beganAtMs = await upsCountdowns.findOutage(cluster)
    if (beganAtMs === undefined) throw new Refused('no-countdown')

    return act({
      title: say('title', { cluster }),
      shows: [],
      explain: { shell: [], clicks: [say('click')] },
      act: () => upsCountdowns.abort({ cluster, beganAtMs, who: asker.identity, target: channel }, asker.language),
    })
  },
})
