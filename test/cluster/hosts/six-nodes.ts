/** A simulator scenario with enough nodes that several can be down without losing quorum. */
import { createScenarioSetup, type ScenarioSetup } from '../../../src/simulator/scenarios.ts'
import { formCluster, makeHost } from '../../../src/simulator/system/hosts.ts'

/** Returns a scenario with six nodes and a QDevice, which makes 7 votes, of which 4 are needed. */
export function sixNodes(): ScenarioSetup {
  const small = createScenarioSetup('cluster')
  const hosts = [1, 2, 3, 4, 5, 6].map((n) => ({ name: `pve${n}`, ip: `172.16.1.${102 + n}`, domain: 'lab.test' }))
  return {
    name: 'six',
    hosts,
    fill(sim, identities, secrets) {
      small.fill(sim, identities, secrets)
      for (let i = sim.nodes.length; i < hosts.length; i++)
        sim.nodes.push(
          makeHost(sim, { ...hosts[i]!, ...identities[i]!, uptime: 86_400, rootPassword: secrets.rootPassword }),
        )
      formCluster(sim.nodes, 'six')
      sim.nodes[0]!.config.corosync!.qdevice = { isConnected: true }
    },
  }
}
