/** The simulator answers each call of the recordings that `scene.ts` lists as Proxmox did. */
import { beforeAll, expect, test } from 'vitest'
import type { SchemaVersion } from '../../../src/simulator/schema/load.ts'
import { type Members, startRecordedSim } from '../../cluster/ha/recorded-site.ts'
import type { Recording } from '../replay.ts'
import { playLostArray } from './array-scene.ts'
import { playPair } from './qdevice-scenes.ts'
import { Scene, singleCalls } from './scene.ts'
import { playBoots, playLinuxVm, playNodes } from './signal-scenes.ts'
import { playArrayAndNas, playDirectory, playThinPool } from './storage-scenes.ts'
import { playVersion8 } from './version-8-scene.ts'

const differences = new Map<Recording, string[]>()

function playFirst(
  play: (scene: Scene) => Promise<void>,
  members: Members,
  ha: 'stopped' | 'running' = 'stopped',
  pve: SchemaVersion = '9.2',
): void {
  beforeAll(async () => {
    const sim = await startRecordedSim(members, { ha, speed: 0, pve })
    const scene = new Scene(sim)
    try {
      await play(scene)
      for (const [recording, found] of scene.differences) differences.set(recording, found)
    } finally {
      scene.player.close()
      await sim.close()
    }
  })
}

playFirst(playArrayAndNas, 0)
playFirst(playLostArray, 2)
playFirst(playThinPool, 0)
playFirst(playDirectory, 0)
playFirst(playNodes, 3)
playFirst(playPair, 3, 'running')
playFirst(playLinuxVm, 3)
playFirst(playBoots, 3, 'running')
playFirst(playVersion8, 3, 'running', '8.4')

test.each(singleCalls)('$name is answered as recorded', (recording) => {
  expect(differences.get(recording) ?? ['No scene plays this recording.']).toEqual([])
})
