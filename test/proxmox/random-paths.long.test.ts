import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { escapePath } from '../../src/proxmox/http/paths.ts'
import { anyCharacter } from '../any-character.ts'
import { unfit } from './unfit-arguments.ts'

test('a path arrives as the segments that were meant, or not at all, whatever the argument', async () => {
  const template = '/api2/json/nodes/*/qemu/*/status'
  await fc.assert(
    fc.property(
      fc.string({ unit: anyCharacter }),
      fc.oneof(fc.string(), fc.constantFrom(...unfit)),
      (first, second) => {
        const byProxy = (value: string) => value.replaceAll('/', '%2F')
        const refused = [first, second].some((value) => unfit.includes(value) || value.includes('/'))
        let path: string
        try {
          path = escapePath(`/api2/json/nodes/${byProxy(first)}/qemu/${byProxy(second)}/status`, template)
        } catch (error) {
          expect(error).toBeInstanceOf(TypeError)
          return
        }
        expect(refused).toBe(false)
        const url = new URL(path, 'https://pve1:8006')
        expect(url.host + url.search + url.hash).toBe('pve1:8006')
        const segments = url.pathname.split('/').slice(1).map(decodeURIComponent)
        expect(segments).toEqual(['api2', 'json', 'nodes', first, 'qemu', second, 'status'])
      },
    ),
    { numRuns: 2_000 },
  )
})
