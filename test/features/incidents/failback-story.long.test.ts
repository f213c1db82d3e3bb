import { expect, onTestFinished, test } from 'vitest'
import { parseRedisUrl } from '../../../src/config.ts'
import type { Message } from '../../../src/core/message.ts'
import { connect } from '../../../src/engine/store/redis.ts'
import { cutPower, powerOn } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Listed } from '../../fixtures/web-chat.ts'
import { inWholeRun } from '../../sample.ts'
import { Caller } from '../../simulator/calls.ts'

const ostemplate = 'local:vztmpl/debian-12-standard_12.12-1_amd64.tar.zst'

/**
 * Bot and worker before a cluster in which HA runs a VM and a container on pve3. Its clock moves only while the test
 * waits.
 */
async function startWithGuestsOnPve3(pve: '8.4' | '9.2') {
  const installation = await TestInstallation.start({ pve, seed: 5, speed: 0 })
  const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  onTestFinished(async () => {
    redis.disconnect()
    await installation.close()
  })

  const { sim, folder } = installation
  const lab = new Caller(sim)
  await lab.begin('POST', '/nodes/pve3/qemu', { vmid: 100, name: 'web', scsi0: 'Storage:8' })
  await lab.begin('POST', '/nodes/pve3/lxc', { vmid: 101, hostname: 'dns', storage: 'Storage', ostemplate })
  await lab.begin('POST', '/nodes/pve3/qemu', { vmid: 102, name: 'spare', scsi0: 'Storage:8' })
  await sim.cluster.clock.advance(60)
  for (const sid of ['vm:100', 'ct:101']) await lab.call('POST', '/cluster/ha/resources', { sid, state: 'started' })
  await sim.cluster.clock.advance(60)

  const tokens = { read: sim.readToken, act: sim.token }
  const settings = {
    clusters: [{ name: 'main', endpoints: sim.endpoints, tokens, tls: { ca: `${folder}/ca.pem` }, poll: '250ms' }],
    channels: [{ cluster: 'main', post: ['web:ops'] }],
  }
  const chat = await installation.both(await installation.environment('story', settings))
  await until(async () => (await redis.exists('story:watch:main:kept')) === 1, 'the watcher to see the healthy cluster')
  return { chat, cluster: sim.cluster }
}

test.each([...inWholeRun('8.4'), '9.2'] as const)(
  'on Proxmox VE %s, the button of the resolved incident moves the guests back',
  async (pve) => {
    const { chat, cluster } = await startWithGuestsOnPve3(pve)
    const pve3 = cluster.nodes[2]!
    const waitFor = (what: string, fits: (message: Message, listed: Listed) => boolean | undefined) => {
      const look = async () => {
        await cluster.clock.advance(4)
        return (await chat.messages('ops')).findLast((listed) => fits(listed.message, listed))
      }
      return until(look, what, 60_000)
    }

    cutPower(cluster, pve3)
    // The clock waits for the watcher, so that a busy machine makes it miss no phase.
    await cluster.clock.advance(30)
    await chat.card(({ title }) => title === 'Node pve3 offline: 2 guests affected', 'the incident', 'ops')
    await cluster.clock.advance(240)
    await chat.card(
      ({ title }) => title === 'Node pve3 offline: 2 guests recovered elsewhere',
      'both recoveries',
      'ops',
    )

    // After five minutes Proxmox has forgotten the name of the guest that was left behind.
    await cluster.clock.advance(60)
    expect(visibleText(await chat.answerTo('admin', 'node recover pve3'))).toContain('spare: disk on shared storage')

    powerOn(cluster, pve3)
    const resolved = await waitFor(
      'the end',
      ({ incident, state }, { threadId }) => !!incident && state === 'ok' && !threadId,
    )
    const [button] = resolved.message.actions ?? []
    expect(button?.label).toBe('Move 2 guests back to pve3')
    await waitFor('HA to see the node', () => pve3.config.ha.manager.node_status?.pve3 === 'online')
    await cluster.clock.advance(20)

    await chat.click('operator', resolved.id, button!.id)
    const plan = await chat.card(({ state }) => state === 'waiting', 'the plan', 'ops')
    expect(plan.threadId).toBe(resolved.id)
    expect(plan.message.fields?.map(({ value }) => value)).toContain(
      'Containers cannot migrate live, so these are restarted: dns.',
    )

    await chat.click('operator', plan.id, 'confirm')
    const end = await waitFor(
      'the job',
      ({ state }, { id }) => id === plan.id && /^(?:ok|warning|failed|refused)$/.test(state),
    )
    expect(end.message).toMatchObject({ state: 'ok', title: 'Moved back: 2 of 2 guests' })
    expect([...pve3.processes.keys()].sort()).toEqual([100, 101])

    await chat.post('/api/messages', { user: 'operator', channel: 'ops', text: 'ha regresar', thread: resolved.id })
    const again = await chat.card(({ title }) => title === 'No hay nada que regresar', 'the answer', 'ops')
    expect(again.message.text).toContain(resolved.message.incident)

    const incidents = (await chat.messages('ops')).flatMap(({ message }) => message.incident ?? [])
    expect(new Set(incidents).size).toBe(1)
  },
)
