/** Finds where a reply of Proxmox has a good state, so that a test can put another word there. */
import type { Reply } from '../../src/simulator/base/reply.ts'

type Json = Reply['data']

export const madeUpWord = 'wobbling'

/** Each good state, with a bad one that Proxmox sends in the same place. */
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
  /** The good state. */
  name: string
  badWord: string
  /** Gives the reply with this word wherever it had the good state. */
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
