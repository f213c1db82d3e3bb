/**
 * Finds the healthy states in a Proxmox response, such as `"status":"running"`, so that a test can replace them with a
 * bad state or a made-up word. Used by scenarios/doubtful-reads.ts.
 */
import type { Reply } from '../../src/simulator/base/reply.ts'

type Json = Reply['data']

export const madeUpWord = 'wobbling'

/** Maps each healthy state to a bad one that Proxmox sends in the same field. */
const badWords = new Map([
  ['running', 'io-error'],
  ['online', 'offline'],
  ['available', 'unknown'],
  ['started', 'error'],
  ['active', 'lost_agent_lock'],
  ['armed', 'disarmed'],
  ['HEALTH_OK', 'HEALTH_ERR'],
  ['active+clean', 'down'],
  ['up', 'down'],
  ['ONLINE', 'FAULTED'],
  ['PASSED', 'FAILED'],
  ['OK', 'failed'],
])

interface StatePlace {
  /** The healthy state, such as `running`. */
  name: string
  badWord: string
  /** Returns a copy of the response in which `word` replaces every occurrence of the healthy state. */
  put(word: string): Json
}

export function listStatePlaces(data: Json): StatePlace[] {
  const json = JSON.stringify(data ?? null)
  return [...badWords]
    .filter(([name]) => json.includes(`:"${name}"`))
    .map(([name, badWord]) => ({
      name,
      badWord,
      put: (word) => JSON.parse(json.replaceAll(`:"${name}"`, `:"${word}"`)),
    }))
}
