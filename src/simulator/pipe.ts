/**
 * An in-memory connection between two parts of the same process. It needs no socket and, because no data leaves the
 * process, no TLS.
 */
import { Duplex } from 'node:stream'

/** Returns both ends. Data written to one arrives at the other in a later turn of the event loop, as over a network. */
export function openPipe(): [Duplex, Duplex] {
  const first: Duplex = createEnd(() => second)
  const second: Duplex = createEnd(() => first)
  return [first, second]
}

/**
 * Creates one end. We don't use Node's `duplexPair`, because it delivers synchronously within `write`, and doesn't
 * notify one end when the other is destroyed.
 */
function createEnd(otherEnd: () => Duplex): Duplex {
  const endOfData = null
  const send = (data: Buffer | typeof endOfData): void => void setImmediate(() => otherEnd().push(data))

  return new Duplex({
    allowHalfOpen: false,
    read() {},
    writev(writes, done) {
      send(Buffer.concat(writes.map(({ chunk }) => chunk)))
      done()
    },
    final(done) {
      send(endOfData)
      done()
    },
    destroy(error, done) {
      send(endOfData)
      done(error)
    },
  })
}
