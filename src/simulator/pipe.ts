/** A connection between two parts of one process. It needs no socket and, since nothing leaves the process, no TLS. */
import { Duplex } from 'node:stream'

/** Returns both ends. What is written to one arrives at the other in a later turn of the event loop, as over a network. */
export function openPipe(): [Duplex, Duplex] {
  const first: Duplex = createEnd(() => second)
  const second: Duplex = createEnd(() => first)
  return [first, second]
}

/** Node's `duplexPair` delivers within the call to `write`, and does not tell one end that the other was destroyed. */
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
