/** `why NODE` and `node log` on the simulator, whose clock moves only when a test lets it. */

import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { render as renderForDiscord } from '../../../../src/chat/discord/render.ts'
import { render as renderForSlack } from '../../../../src/chat/slack/render.ts'
import { verdictMessage } from '../../../../src/cluster/nodes/logs/describe-verdict.ts'
import type { Message } from '../../../../src/core/message.ts'
import { createRenderContext } from '../../../../src/features/incidents/cards/incident-lines.ts'
import { readNodeHistory } from '../../../../src/features/incidents/verdicts/node-history.ts'
import { createProxmox } from '../../../../src/proxmox/client.ts'
import { fail } from '../../../../src/simulator/base/fault.ts'
import {
  cutNetwork,
  cutPower,
  healNetwork,
  powerOn,
  shutDown,
} from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { exhaustMemory, hangNetworkCard } from '../../../../src/simulator/faults/node-faults.ts'
import { appendLog, type LogMessage } from '../../../../src/simulator/logs/journal.ts'
import type { SchemaVersion } from '../../../../src/simulator/schema/load.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'
import { setReader } from '../../../commands/fixtures/readers.ts'
import { Shell } from '../../../fixtures/pveum.ts'

/** Commands read with the token `read`, as in a bot. */
async function openSite(pve: SchemaVersion = '9.2') {
  const harness = await CommandHarness.open({ pve, speed: 0 })
  const { endpoints, readToken, ca, cluster: sim } = harness.sim
  const proxmox = createProxmox({ cluster: 'main', endpoints, auth: { token: readToken }, tls: { ca } })
  setReader(harness.services, () => proxmox)
  onTestFinished(() => proxmox.close().then(() => harness.close()))

  const node = sim.nodes[2]!
  const pass = (seconds: number) => sim.clock.advance(seconds)
  await pass(300)

  return {
    harness,
    proxmox,
    sim,
    node,
    pass,
    write: (...messages: LogMessage[]) => appendLog({ sim, node }, messages),
    async armWatchdog() {
      await harness.proxmox.createGuest('pve3', 'qemu', { vmid: 100, name: 'web1', scsi0: 'Storage:1' })
      await pass(30)
      await harness.proxmox.createHaResource({ sid: 'vm:100' })
      await pass(90)
    },
    async bringBack() {
      await pass(100)
      healNetwork(sim, node)
      powerOn(sim, node)
      await pass(200)
    },
  }
}

type Site = Awaited<ReturnType<typeof openSite>>

const field = (card: Message, name: string) => card.fields?.find((candidate) => candidate.name === name)?.value

/** Returns the log lines that the thread of pve3's incident shows with the cause of its last outage. */
async function readEvidence({ harness: { reader, services, access } }: Site): Promise<string[]> {
  const node = (await reader.resources()).nodes.find(({ name }) => name === 'pve3')!
  const history = await readNodeHistory(reader, node, { services, signal: new AbortController().signal })
  if (history.state !== 'back') throw new Error(`pve3 is ${history.state}`)

  const context = createRenderContext(services.strings, access, { language: 'en', tz: 'UTC' })
  return verdictMessage(history.verdict, context).log ?? []
}

const faults = {
  'a network cut': ({ sim, node }: Site) => cutNetwork(sim, node),
  'a hung card': ({ sim, node }: Site) => hangNetworkCard(sim, node),
  'a lack of memory': ({ sim, node }: Site) => exhaustMemory(sim, node),
  'a power cut': ({ sim, node }: Site) => cutPower(sim, node),
  'the power button': ({ sim, node }: Site) => shutDown(sim, node, 'shutdown', 'power-key'),
  'a reboot from a shell': ({ sim, node }: Site) => shutDown(sim, node, 'reboot', 'shell'),
}

describe.each(['9.2', '8.4', '7.2'] as const)('why NODE on %s', (pve) => {
  test.each([
    [
      'a network cut',
      /^pve3 (probably )?reset itself \(self-fencing\) after it lost its corosync links/,
      /link: 0 is down/,
    ],
    ['a hung card', /^pve3 went down after its network card \w+ hung/, /Detected Hardware Unit Hang/],
    ['a lack of memory', /^pve3 ran out of memory/, /Out of memory: Killed process/],
    ['a power cut', /^pve3 went down, cause unknown: its log just ends/, /pve1 corosync: .* failed: 3/],
    ['the power button', /^pve3 was shut down in an orderly way with the power button/, /Power key pressed/],
    ['a reboot from a shell', /^pve3 was rebooted in an orderly way .*root .*shell/, /New session/],
  ] as const)('explains %s', async (fault, verdict, line) => {
    const site = await openSite(pve)
    await site.armWatchdog()
    faults[fault](site)
    await site.bringBack()

    const card = await site.harness.say('why pve3', 'viewer')
    expect(card.text).toMatch(verdict)
    expect(card.log).toBeUndefined()
    const evidence = await readEvidence(site)
    expect(evidence.join('\n')).toMatch(line)
    expect(evidence.length).toBeLessThan(8)
    expect(field(card, 'What to do') === 'Nothing to do.').toBe(card.text?.includes('orderly'))
  })
})

describe('why NODE', () => {
  test('names the person for whom Quorum rebooted it, and nobody for an earlier reboot', async () => {
    const { harness, sim, node, pass } = await openSite('8.4')
    const effect = { step: 'act', node: 'pve1', types: ['POST /nodes/pve3/status'], id: 'reboot pve3' }
    const rebootAndAsk = async (orderedAgoSeconds: number) => {
      shutDown(sim, node, 'reboot')
      await pass(600)
      harness.audit.now = Date.now() - orderedAgoSeconds * 1000
      await harness.audit.append({ kind: 'effect', who: 'web:ana', cluster: 'main', effect })
      return (await harness.say('why pve3')).text
    }

    expect(await rebootAndAsk(1200)).toMatch(/^pve3 was rebooted in an orderly way\. The log does not say who/)
    expect(await rebootAndAsk(600)).toMatch(/^pve3 was rebooted in an orderly way by ana through Quorum\./)
  })

  test('says what the others saw while it is down, and finds its log after two days off', async () => {
    const site = await openSite()
    exhaustMemory(site.sim, site.node)
    await site.pass(60)

    const down = await site.harness.say('why did pve3 crash')
    expect(down.text).toMatch(/^pve1 lost contact with it .*, without notice/)
    const { reply: survivorLog } = await site.harness.click(down.key, down.actions!.at(-1)!.id)
    expect(survivorLog?.log?.join('\n')).toContain('failed: 3')

    await site.pass(2 * 86_400)
    await site.bringBack()
    const back = await site.harness.say('por qué se cayó pve3', 'ana')
    expect(back.text).toMatch(/^pve3 se quedó sin memoria/)

    const { reply } = await site.harness.click(back.key, back.actions![0]!.id, 'ana')
    expect(reply?.log?.join('\n')).toContain('Out of memory')
  })

  test('shows a viewer when the log ends, and not what its last line says', async () => {
    const site = await openSite()
    site.write({ program: 'CRON', pid: 7, text: '(root) CMD (export-salaries)' })
    await site.pass(30)
    cutPower(site.sim, site.node)
    await site.bringBack()

    const card = await site.harness.say('why pve3', 'viewer')
    expect(card.text).toMatch(/its log just ends\. .* Last line: /)
    expect((await readEvidence(site)).filter((line) => line.includes(' pve3 '))).toEqual([])
    expect(card.actions).toEqual([])
  })

  test('names a hung card in its first sentence if somebody then switched the node off', async () => {
    const site = await openSite()
    hangNetworkCard(site.sim, site.node)
    await site.pass(600)
    shutDown(site.sim, site.node, 'shutdown', 'power-key')
    await site.bringBack()

    expect((await site.harness.say('why pve3')).text).toMatch(
      /^pve3 was .* power button, after its network card \w+ hung\./,
    )
  })

  test('has nothing to do for a node that has run for long', async () => {
    const { harness } = await openSite()
    const card = await harness.say('why pve1')
    expect(card).toMatchObject({ title: 'Node pve1 is online', state: 'ok' })
    expect(field(card, 'What to do')).toBe('Nothing to do.')
  })

  test('tells a node that has just failed from one that only delivers no log', async () => {
    const { harness, sim, node } = await openSite()
    sim.intercept = ({ path }, carryOut) => (path.endsWith('/syslog') ? Promise.reject(fail('busy')) : carryOut())
    const unread = await harness.say('why pve3')
    expect(unread.title).toBe('Node pve3 is online')
    expect(field(unread, 'Last boot')).toContain('it did not deliver its log')

    sim.intercept = ({ path }, carryOut) => (path.includes(node.name) ? Promise.reject(fail('gone')) : carryOut())
    expect(await harness.say('why pve3')).toMatchObject({ title: 'Node pve3 does not answer', state: 'warning' })
  })

  test('judges the end of a huge log in a few requests', async () => {
    const site = await openSite()
    site.write(...Array.from({ length: 50_000 }, (_, count) => ({ program: 'app', pid: 7, text: `line ${count}` })))
    exhaustMemory(site.sim, site.node)
    await site.bringBack()

    const syslog = vi.spyOn(site.proxmox, 'syslog')
    expect((await site.harness.say('why pve3')).text).toMatch(/^pve3 ran out of memory/)
    expect(syslog.mock.calls.map(([node]) => node).sort()).toEqual(['pve1', 'pve2', 'pve3', 'pve3'])
  })
})

describe('node log', () => {
  test('shows the newest lines last, in the zone of the reader whatever that of the node is', async () => {
    const { harness, sim, node, write } = await openSite()
    node.timezone = 'Asia/Kolkata'
    write(...Array.from({ length: 5000 }, (_, count) => ({ program: 'app', pid: 7, text: `line ${count}` })))

    const now = new Date(sim.clock.now() * 1000).toISOString().slice(0, 19).replace('T', ' ')
    expect((await harness.say('node log pve3 lines:2')).log).toEqual([`${now} app: line 4998`, `${now} app: line 4999`])
    expect((await harness.say('node log pve3 lines:500')).files?.[0]?.text).toContain('line 4500\n')
    expect((await harness.say('node log pve3 search:"line 17"')).text).toContain(
      'only its last 2000 lines were searched',
    )
  })

  test('selects a service, the kernel, or the boot before', async () => {
    const site = await openSite()
    exhaustMemory(site.sim, site.node)
    await site.bringBack()
    const read = async (line: string, who?: string) => (await site.harness.say(line, who)).log ?? []
    const listPrograms = (lines: string[]) => [...new Set(lines.map((line) => line.split(' ')[2]))]

    expect(listPrograms(await read('node log pve1 service:corosync'))).toEqual(['corosync:'])
    expect(listPrograms(await read('node log pve3 service:kernel'))).toEqual(['kernel:'])
    expect(await read('nodo registro pve3 arranque:anterior buscar:"killed process"', 'ana')).toHaveLength(3)
    expect(await read('node log pve3 boot:current search:"killed process"')).toEqual([])
  })

  test('shows no secret, not even to a search, and no line leaves its code block', async () => {
    const { harness, write } = await openSite()
    write({ program: 'CRON', pid: 7, text: 'sshpass -p hunter2 ssh nas \u001b[31m\u202e``` <!channel> @everyone' })

    const card = await harness.say('node log pve3 search:sshpass')
    expect(card.log).toEqual([expect.stringMatching(/CRON: sshpass -p \[secret\] ssh nas ``` <!channel> @everyone$/)])
    expect((await harness.say('node log pve3 search:hunter')).log).toBeUndefined()

    const slack = JSON.stringify(renderForSlack(card, 'c-1', { language: 'en' }))
    const discord = JSON.stringify(renderForDiscord(card, 'c-1', { language: 'en' }))
    expect(slack).not.toContain('<!channel>')
    expect(slack.match(/```/g)).toHaveLength(2)
    expect(discord.split('```')).toEqual([expect.any(String), expect.stringContaining('@everyone'), expect.any(String)])
  })
})

test('both refuse roles that are limited to pools, and node log also viewers and bad arguments', async () => {
  const { harness } = await openSite()
  harness.grants.push({ role: 'operator', who: ['web:tenant'], pools: ['web'] })

  expect(await harness.say('why pve3', 'tenant')).toMatchObject({ state: 'refused' })
  for (const who of ['viewer', 'tenant']) {
    expect(await harness.say('node log pve3', who), who).toMatchObject({ state: 'refused' })
  }

  for (const [line, code] of [
    ['node log pve3 service:--all', 'log-service'],
    ['node log pve3 since:1h boot:previous', 'log-since-and-boot'],
    ['node log pve9', 'unknown-node'],
  ] as const) {
    expect((await harness.say(line)).error?.code, line).toBe(code)
  }
})

test('with a token of an earlier release the cards name the privilege, and their lines add it', async () => {
  const site = await openSite()
  const { access } = site.node.config
  access.acl = access.acl.filter(({ roleid }) => roleid !== 'QuorumLogs')
  access.roles.delete('QuorumLogs')
  cutPower(site.sim, site.node)
  await site.bringBack()

  const why = await site.harness.say('why pve3')
  expect(why.text).toContain('Nothing is wrong with its guests.')
  expect(field(why, 'Missing privilege')).toContain('quorum@pve!read needs Sys.Syslog')

  const shell = new Shell(site.harness.sim)
  onTestFinished(() => shell.close())
  const lines = field(await site.harness.say('node log pve3'), 'As root on any node')!.split('\n')
  for (const line of lines) await shell.run(line)
  expect((await site.harness.say('why pve3')).text).toContain('its log just ends')
})
