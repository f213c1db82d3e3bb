/**
 * Takes the documentation's screenshots of three chat messages (cards): the health report, the plan for a cluster
 * shutdown, and an incident. Part of `npm run pictures`.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { clusterStrings } from '../../src/chat/web/page/cluster/texts.ts'
import { cardWindow, type Studio, send, setSpeed, waitForCard } from './studio.ts'

const texts = {
  en: {
    health: 'health',
    findings: /^Health of lab: \d+ findings?/,
    shutdown: 'cluster shutdown',
    shutdownPlan: /^Shut down .*cluster/,
    db1WithoutHa: ['vm create name:db1 node:pve1 iso:debian-12.iso', 'vm start db1'],
    list: 'vm list',
    listed: /^3 VMs/,
    incident: /^Node pve1 offline: 2 VMs affected/,
  },
  es: {
    health: 'salud',
    findings: /^Salud de lab: \d+ hallazgos?/,
    shutdown: 'cluster apagar',
    shutdownPlan: /^Apagar todo el clúster/,
    db1WithoutHa: ['vm crear nombre:db1 nodo:pve1 iso:debian-12.iso', 'vm iniciar db1'],
    list: 'vm listar',
    listed: /^3 VM/,
    incident: /^Nodo pve1 fuera de línea: afecta a 2 VM/,
  },
}

/**
 * How long to wait after creating a guest. Quorum checks in the background, in real time, whether the guest could start
 * on another node, and until then an incident says that this is uncertain.
 */
const guestsReadAfterMs = 65_000

export async function takeCards(studio: Studio): Promise<void> {
  const strings = texts[studio.language]
  const chat = await studio.startLab()
  const narrow = await studio.open(chat.url, cardWindow, 2)

  await send(narrow, strings.health)
  await studio.savePng('health', await (await waitForCard(narrow, 'warning', strings.findings)).screenshot())

  await send(narrow, strings.shutdown)
  await studio.savePng('shutdown-plan', await (await waitForCard(narrow, 'waiting', strings.shutdownPlan)).screenshot())
}

export async function takeIncident(studio: Studio): Promise<void> {
  const strings = texts[studio.language]
  const chat = await studio.startLab(strings.db1WithoutHa)
  await sleep(guestsReadAfterMs)
  const narrow = await studio.open(chat.url, cardWindow, 2)
  const wide = await studio.open(chat.url, { width: 1366, height: 900 })

  // Slow down to real time, in which HA needs minutes, so that both pictures are taken before the guests recover.
  await setSpeed(chat, 1)
  await send(wide, strings.list)
  await waitForCard(wide, 'info', strings.listed)
  await wide.getByRole('button', { name: `pve1: ${clusterStrings[studio.language].cutPower}` }).click()

  await waitForCard(wide, 'failed', strings.incident)
  await studio.savePng('web-chat', await wide.screenshot())
  await studio.savePng('incident', await (await waitForCard(narrow, 'failed', strings.incident)).screenshot())
}
