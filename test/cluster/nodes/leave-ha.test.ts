/** `cluster remove` suggests a change that takes the node out of an HA group, and keeps the rest of the group. */
import { expect, test } from 'vitest'
import { runJob } from '../../commands/fixtures/ha-harness.ts'
import { approve, openSite } from '../../guards/guard-case.ts'

const remove = 'cluster remove pve3 unplugged:yes'

async function openWithRule(keys: Record<string, string | number>) {
  const site = await openSite('cluster')
  site.addVm({ node: 'pve1', state: 'ha' })
  await site.wait(60)
  await site.powerOff(3)
  site.config.ha.rules.set('near', {
    rule: 'near',
    type: 'node-affinity',
    order: 1,
    keys: { resources: 'vm:100', ...keys },
  })
  return site
}

test('after the suggested change, the group has its other nodes and the node can be removed', async () => {
  const site = await openWithRule({ nodes: 'pve1:2,pve2:1,pve3:1', strict: 1 })
  const { error } = await site.harness.say(remove, 'admin')
  expect(error).toMatchObject({ code: 'leave-ha', hint: 'ha group set near nodes:pve1:2,pve2:1' })

  await runJob(site.harness, await approve(site, await site.harness.say(error!.hint, 'admin')))

  expect(site.config.ha.rules.get('near')?.keys).toMatchObject({ nodes: 'pve1:2,pve2:1', strict: 1 })
  expect((await site.harness.say(remove, 'admin')).state).toBe('waiting')
})

test.each([
  [{ nodes: 'pve3' }, 'ha unrule near', 'leave-ha-alone'],
  [
    { nodes: 'pve2,pve3', affinity: 'negative' },
    'ha-manager rules set node-affinity near --nodes pve2',
    'leave-ha-in-shell',
  ],
  [{ nodes: 'pve2,pve3', disable: 1 }, 'ha-manager rules set node-affinity near --nodes pve2', 'leave-ha-in-shell'],
])('a rule with %j gets the advice "%s"', async (keys, hint, code) => {
  const site = await openWithRule(keys)

  const { error } = await site.harness.say(remove, 'admin')

  expect(error).toMatchObject({ code, hint: expect.stringContaining(hint) })
})
