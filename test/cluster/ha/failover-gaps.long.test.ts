/** What the commands that change HA say about failover, about HA's own migrations, and about the guests of a group. */
import { describe, expect, onTestFinished, test } from 'vitest'
import type { Order } from '../../../src/core/order.ts'
import type { ChangeRequest } from '../../../src/core/step-runner.ts'
import type { Worker } from '../../../src/core/worker.ts'
import { nextSteps } from '../../../src/features/drills/next-step/offer-step.ts'
import { visibleText } from '../../card-text.ts'
import { done, openHaHarness, runJob, warningsOf } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness, catalogue, strings } from '../../commands/fixtures/harness.ts'
import { inWholeRun } from '../../sample.ts'
import { readImpact } from './failing-cluster.ts'

/** Three nodes, with the VMs web (100), db (101) and mail (102) on pve1. */
async function openSite(pve: '8.4' | '9.2' = '9.2') {
  const harness = await openHaHarness({ pve })
  onTestFinished(() => harness.close())
  const { nodes, clock } = harness.sim.cluster

  /** Runs a line to its end, and lets the cluster's lists catch up. */
  async function run(line: string) {
    const card = await done(harness, line)
    expect(card.error, line).toBeUndefined()
    await clock.advance(20)
    return { planned: warningsOf(card), outcome: card.outcome!, warnings: card.outcome!.warnings ?? [] }
  }

  function listManaged(): unknown[] {
    const { guests, ha } = nodes[0]!.config
    const managed = [...guests.values()].filter(({ vmid }) => ha.resources.has(`vm:${vmid}`))
    return managed.map(({ keys }) => keys.name)
  }

  return {
    harness,
    nodes,
    run,
    /** Types the line of the card's button, and expects that `impact` then leaves no HA guest down. */
    async expectRepair({ actions = [] }: { actions?: { line?: string }[] }, line: string): Promise<void> {
      expect(actions.map((action) => action.line)).toEqual([line])
      expect((await run(line)).warnings).toEqual([])

      for (const { name } of nodes) {
        const outcomes = Object.entries(await readImpact(harness, name))
        for (const [guest, outcome] of outcomes.filter(([one]) => listManaged().includes(one))) {
          expect(outcome, guest).toContain('restarts on')
        }
      }
    },
  }
}

describe('a guest that could not fail over', () => {
  test('is named on the plan, the result and in health if its group has no node to spare for an apart rule', async () => {
    const { harness, run, expectRepair } = await openSite()
    expect((await run('ha group create big nodes:pve2,pve3 guests:web,db')).warnings).toEqual([])

    const spanish = visibleText(await harness.say('ha apart web db --explain', 'admin', 'es'))
    expect(spanish).toMatch(/quedarían sin funcionar si fallara su nodo\..*Para corregirlo: `ha gr/)
    const { planned, outcome, warnings } = await run('ha apart web db')
    expect(warnings).toEqual([expect.stringMatching(/^web and db would each stay down.*apart-100-101/)])
    expect(planned.at(-1)).toMatch(/would each stay down.*To repair it: `ha group set big nodes:pve1,pve2,pve3`$/)

    const health = async () => visibleText(await harness.say('health ha'))
    expect(await health()).toMatch(/2 guests stay down if their node fails.*: web and db/)
    await expectRepair(outcome, 'ha group set big nodes:pve1,pve2,pve3')
    expect(await health()).not.toContain('down')
  })

  test('is named if the change is to a guest that a rule ties it to', async () => {
    const { run, expectRepair } = await openSite()
    await run('ha add web guests:db')
    await run('ha together web db')

    const { outcome, warnings } = await run('ha prefer only pve1 guests:web strict:true')
    expect(warnings).toEqual([expect.stringMatching(/^web and db would each stay down/)])
    await expectRepair(outcome, 'ha group set only nodes:pve1,pve2')
  })

  test('gets a smaller rule if as many guests must be apart as there are nodes', async () => {
    const { run, expectRepair } = await openSite()
    await run('ha add web guests:db,mail')
    await expectRepair((await run('ha apart web db mail')).outcome, 'ha apart 100 101 name:apart-100-101-102')
  })

  test('gets the line that deletes its apart rule if there are only two nodes', async () => {
    const harness = await CommandHarness.open({ scenario: 'pair' })
    onTestFinished(() => harness.close())
    await harness.sim.cluster.clock.advance(120)

    const { outcome } = await done(harness, 'ha apart web dns')
    expect(outcome?.actions?.map(({ line }) => line)).toEqual(['ha unrule apart-102-100'])
    expect((await done(harness, 'ha unrule apart-102-100')).error).toBeUndefined()
    expect(visibleText(await harness.say('health ha'))).not.toContain('down')
  })

  describe.each(['9.2', ...inWholeRun('8.4')] as const)('on Proxmox VE %s', (pve) => {
    test('gets a second node for its restricted group, and no drill until then', async () => {
      const { harness, run, expectRepair } = await openSite(pve)
      const order = { card: 'c-1', path: 'ha add', values: {}, cluster: 'main', language: 'en' } as Order
      Object.assign(order, { values: { guest: 'web' }, requester: 'web:admin', target: 'web:general' })
      const findNextStep = async () =>
        (await nextSteps.addToResult({ title: 'Added', state: 'ok' }, order, harness.services)).actions?.[0]?.line
      await run('ha group create only pve1 restricted:true guests:db,mail')

      expect((await harness.say('ha add web group:only')).state).toBe('queued')
      const { outcome, warnings } = await run('ha add web group:only')
      expect(warnings).toEqual([expect.stringMatching(/^web would stay down if pve1 failed\. .* only /)])
      expect(await findNextStep()).toBeUndefined()

      await expectRepair(outcome, 'ha group set only nodes:pve1:1,pve2')
      expect(await findNextStep()).toBe('drill run pve1')
    })
  })

  test('gets the line that moves its local disk', async () => {
    const { harness, run, expectRepair } = await openSite()
    await harness.machine(103, 'local', { running: true, config: { scsi0: 'local-lvm:1' } })
    await expectRepair((await run('ha add local anyway:true')).outcome, 'vm disk move 103 scsi0 storage:Storage')
  })
})

describe.each(['9.2', ...inWholeRun('8.4')] as const)('on Proxmox VE %s', (pve) => {
  test('the result of a group change names each guest once, and says where it runs', async () => {
    const { harness, run } = await openSite(pve)
    await run('ha add web guests:db')
    await run('ha group create front pve2:2,pve1:1 guests:db')

    expect((await run('ha set web group:front')).outcome).toMatchObject({
      title: 'web is in HA group front and runs on pve2 (migrated from pve1)',
      summary: { fields: [{ name: 'Group', value: 'prefers pve2:2 pve1:1' }] },
    })
    await done(harness, 'vm stop mail')
    expect((await run('ha group set front pve3:2,pve2:1 guests:mail')).outcome).toMatchObject({
      title: 'HA group front saved',
      summary: { fields: [{ value: 'Migrated from pve2 to pve3: web, db\nStopped on pve1: mail' }, {}] },
    })
    expect((await run('ha group set front nofailback:true')).outcome.summary?.fields.map(({ value }) => value)).toEqual(
      ['Running on pve3: web, db\nStopped on pve1: mail', 'prefers pve3:2 pve2:1', 'no'],
    )
    const left = await done(harness, 'ha set db group:none', 'operator', { strings: strings.es })
    expect(left.outcome?.title).toBe('db no está en ningún grupo de HA y se ejecuta en pve3')
  })
})

describe('a guest that is added with a group', () => {
  test.each(['ha add web group:front', 'ha group set front guests:web'])(
    'by %s is ignored by HA until its rule exists, and a job that stops before that can be finished',
    async (line) => {
      const { harness, nodes } = await openSite()
      await done(harness, 'ha group create front pve2,pve3 restricted:true')
      const { ha } = nodes[0]!.config
      const describeConfig = () => `${ha.resources.get('vm:100')?.keys.state} ${[...ha.rules.keys()]}`.trim()
      await harness.say(line)
      const job = harness.enqueued.at(-1)!

      const seen: string[] = []
      const stopAfter = (writeCount: number) => ({
        stepMethods: {
          async change(_: string, { isDone, send }: ChangeRequest) {
            if (await isDone()) return 'there' as const
            if (seen.length === writeCount) throw new Error('stopped')
            await send()
            seen.push(describeConfig())
            return 'made' as const
          },
        },
      })
      const worker = catalogue.worker('ha-config') as Worker
      const translate = (key: string) => key
      const hookContext = { payload: job.payload, proxmox: harness.proxmox, translate } as never

      for (const writeCount of [1, 2]) {
        await expect(runJob(harness, job, undefined, stopAfter(writeCount))).rejects.toThrow('stopped')
        expect(await worker.leftovers!(hookContext)).toContain('leftUnfinished')
        expect(await worker.canResume!(hookContext)).toBe(true)
      }
      await runJob(harness, job, undefined, stopAfter(3))
      await runJob(harness, job, undefined, stopAfter(3))

      expect(seen).toEqual(['ignored', 'ignored front', 'started front'])
      expect(await worker.canResume!(hookContext)).toBe(false)
    },
  )
})
