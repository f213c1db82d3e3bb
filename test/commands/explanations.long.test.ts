/** The course shows these lines and clicks without the rest of the plan, so each must hold its own values. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { prepareExamples } from './fixtures/example-cluster.ts'
import { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness
beforeAll(async () => {
  harness = await CommandHarness.open()
  await prepareExamples(harness.sim.cluster, harness.proxmox)
})
afterAll(() => harness.close())

test.each([
  ['vm create shop node:pve2', /^qm create .* # pve2$/, /Create VM.*pve2.*shop/s],
  ['ct create proxy1 node:pve3', /^pct create .* # pve3$/, /Create CT.*pve3.*proxy1.*512 MiB.*vmbr0, IPv4 dhcp/s],
  ['vm set web1 memory:6G protection:true', /^qm set \d+ .*--memory 6144/, /Hardware → Memory: .*6 GiB; Options: /],
  ['ct set dns1 cores:3', /^pct set \d+ --cores 3/, /Resources: \S+ 3/],
  ['vm nic add web1 vmbr0 vlan:20', /tag=20/, /Network Device.: vmbr0, VLAN 20/],
  ['node set pve3 repository:no-subscription', /--handle no-subscription/, /Repositories → .Add.: no-subscription/],
  [
    'node network pve3 vmbr7 type:bridge ports:eno2',
    /^pvesh create \/nodes\/pve3\/network/,
    /Create., \S+ vmbr7: .*eno2/,
  ],
  ['ha group create shop nodes:pve1:3,pve2:2', /^ha-manager rules add/, /Add.*HA Node Affinity Rules.*pve1:3 pve2:2/],
])('%s', async (line, shell, clicks) => {
  for (const locale of ['en', 'es']) {
    const card = await harness.say(`${line} --explain`, 'admin', locale)
    expect(card.error).toBeUndefined()

    const [shownShell, shownClicks] = card.fields!.slice(-2).map(({ value }) => value)
    expect(shownShell).toMatch(shell)
    expect(shownClicks).toMatch(clicks)
    expect(shownClicks).not.toMatch(/\{\w+\}/)
  }
})
