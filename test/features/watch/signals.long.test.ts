/**
 * Guests that run and do not answer: the time to a report, the probes' own failures, and one story through the real
 * bot.
 */
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { askProbe } from '../../../src/features/watch/signals/probes.ts'
import { openSignalStore } from '../../../src/features/watch/signals/signal-store.ts'
import { hangGuest, stopGuestAgent } from '../../../src/simulator/faults/guest-faults.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { makeAuthority } from '../../../src/simulator/system/pki.ts'
import { visibleText } from '../../card-text.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { inWholeRun } from '../../sample.ts'
import { until } from '../../until.ts'
import { OutageLab } from '../incidents/outage-lab.ts'

async function untilWatched(installation: TestInstallation): Promise<void> {
  const store = openSignalStore(installation.openKeyspace('signals'))
  const readCounts = async () => Object.values((await store.read('main'))?.coverage.watchedCounts ?? {})
  await until(async () => (await readCounts()).some((count) => count > 0), 'the first answer of a guest')
}

test.each([...inWholeRun(0), 10])(
  'among 100 VMs on one node, %i with a dead agent, one that hangs just after it answered is reported in five minutes',
  async (deadCount) => {
    const lab = await OutageLab.start({ nodeCount: 3, guests: [], probed: [] })
    for (let vmid = 100; vmid < 200; vmid++) {
      addGuest(lab.sim, { vmid, name: `app${vmid}`, node: 'pve1', state: 'running', keys: { agent: '1' } })
      if (vmid >= 200 - deadCount) stopGuestAgent(lab.sim, vmid)
    }
    await lab.pass(300)

    const { pingAgent } = lab.proxmox
    const questions = { open: 0, mostOpen: 0, count: 0 }
    let hungAtMs: number | undefined
    lab.proxmox.pingAgent = async (guest, options) => {
      questions.count += 1
      questions.mostOpen = Math.max(questions.mostOpen, ++questions.open)
      const answer = await pingAgent(guest, options).finally(() => questions.open--)
      if (guest.vmid === 100) {
        hangGuest(lab.sim, 100)
        hungAtMs = lab.now()
      }
      return answer
    }
    const beganMs = lab.now()
    while (lab.incidents.length === 0 && lab.now() - beganMs < 600_000) await lab.pass(2)

    expect(lab.events).toMatchObject([{ kind: 'guest.agent-silent', guest: 'vm:100' }])
    expect((lab.now() - hungAtMs!) / 1000).toBeLessThan(300)
    expect(questions.mostOpen).toBe(1)
    expect(questions.count).toBeLessThanOrEqual((lab.now() - beganMs) / 1000)
  },
)

test('a probe with an untrusted certificate or a forbidden address shows nothing, and a closed port is a miss', async () => {
  const { pem: cert, key } = await makeAuthority('probe', Date.now())
  const server = createServer({ cert, key }, (_, response) => response.end()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const ask = (url: string, isAllowed = true) => askProbe({ http: url }, () => isAllowed, 10_000)

  expect(await ask(`https://127.0.0.1:${port}/`)).toBe('certificate')
  expect(await ask(`https://127.0.0.1:${port}/`, false)).toBe('forbidden-address')
  expect(await ask(`https://localhost:${port}/`, false)).toBe('forbidden-address')

  await once(server.close(), 'close')
  expect(await ask(`https://127.0.0.1:${port}/`)).toBe('miss')
})

test('a VM hangs: both channels are alerted, no answer is green, and a reset ends the incident', async () => {
  const installation = await TestInstallation.start({ speed: 30 })
  onTestFinished(() => installation.close())
  installation.isLab = true
  const sim = installation.sim.cluster
  addGuest(sim, { vmid: 100, name: 'web1', node: 'pve1', state: 'running', keys: { agent: '1', onboot: 1 } })

  const labTime = () => Math.round(sim.clock.now() * 1000)
  const channels = [{ post: ['web:ops'] }, { post: ['web:guardia'], language: 'es' }]
  await installation.localWorker('signals', { channels }, { labTime })
  const chat = await installation.bot('signals', { channels })
  const findCard = (title: string, channel: string) => chat.card((card) => card.title === title, title, channel, 90_000)
  await untilWatched(installation)
  expect((await chat.answerTo('admin', 'why web1')).fields).toContainEqual(
    expect.objectContaining({ name: 'Answers', tone: 'good' }),
  )

  hangGuest(sim, 100)
  const alert = await findCard('VM 100 (web1) does not answer', 'ops')
  const spanish = await findCard('VM 100 (web1) no responde', 'guardia')
  expect(spanish.message.actions?.map(({ label }) => label)).toEqual(
    expect.arrayContaining(['Pantalla', 'Resetear web1']),
  )
  await chat.card((card) => visibleText(card).includes('so this is urgent'), 'the urgency', 'ops')

  expect(await chat.answerTo('admin', 'why web1')).toMatchObject({ title: alert.message.title, state: 'failed' })
  expect(await chat.answerTo('admin', 'down')).toMatchObject({ title: '1 guest down', state: 'failed' })
  expect((await chat.answerTo('admin', 'status')).title).toContain('1 guest not answering')
  expect(await chat.answerTo('admin', 'vm show web1')).toMatchObject({ state: 'warning' })
  expect((await chat.answerTo('admin', 'recap')).state).toBe('warning')
  const health = await chat.answerTo('admin', 'health answers')
  expect(visibleText(health)).toContain('has not answered its probe')
  expect(health.text).toContain('By probe: 1, every minute.')

  await chat.click('admin', alert.id, 'run.vm.reset.100')
  const asked = await chat.card(({ actions = [] }) => actions.some(({ id }) => id === 'confirm'), 'the plan', 'ops')
  await chat.click('admin', asked.id, 'confirm')
  const resolved = await findCard('Resuelto: VM 100 (web1) no respondía', 'guardia')
  expect(resolved.message.text).toMatch(/^web1 responde otra vez\./)
  expect((await chat.answerTo('admin', 'down')).state).toBe('ok')
})

test.each([
  { off: 'agents', covered: 'By probe: 1', uncovered: 'By guest agent', isAgentAsked: false },
  ...inWholeRun({ off: 'probes', covered: 'By guest agent: 1', uncovered: 'By probe', isAgentAsked: true }),
])('`watch.$off: off` leaves only the other signal', async ({ off, covered, uncovered, isAgentAsked }) => {
  const installation = await TestInstallation.start({ speed: 30 })
  onTestFinished(() => installation.close())
  installation.isLab = true
  const sim = installation.sim.cluster
  addGuest(sim, { vmid: 100, name: 'web1', node: 'pve1', state: 'running', keys: { agent: '1' } })
  const paths: string[] = []
  sim.intercept = ({ path }, carryOut) => {
    paths.push(path)
    return carryOut()
  }

  const labTime = () => Math.round(sim.clock.now() * 1000)
  await installation.localWorker('signals', { watch: { [off]: 'off' } }, { labTime })
  const chat = await installation.bot('signals', {})
  await untilWatched(installation)

  const twoRoundsLaterMs = labTime() + 120_000
  await until(() => labTime() > twoRoundsLaterMs, 'two more rounds')
  const { text } = await chat.answerTo('admin', 'health answers')
  expect(text).toContain(covered)
  expect(text).not.toContain(uncovered)
  expect(paths.some((path) => path.endsWith('/agent/info'))).toBe(isAgentAsked)
})
