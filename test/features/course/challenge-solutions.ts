/**
 * A model solution for each challenge of the built-in Proxmox course, for end-to-end tests.
 *
 * Each solution acts like a student who has understood the lessons: it only uses what the bot's messages say, and sends
 * its commands in Spanish.
 */
import type { Reader } from './reader.ts'

interface Solution {
  /** Matches the challenge's goal. Its groups capture the randomly chosen names and numbers, which `solve` receives. */
  goal: RegExp
  solve(student: Reader, ...drawn: string[]): Promise<void>
  /** A regular expression source for the start of the right answer to the challenge's question. */
  answer: string | ((...drawn: string[]) => string)
}

const nodes = ['pve1', 'pve2', 'pve3']
const otherNode = (...taken: string[]) => nodes.find((node) => !taken.includes(node))!

async function listVms(student: Reader) {
  const { columns, rows } = (await student.say('vm listar')).message.table!
  const cell = (row: string[], column: string) => row[columns.indexOf(column)]!
  return rows
    .map((row) => ({
      name: cell(row, 'Nombre'),
      node: cell(row, 'Nodo'),
      isStopped: /detenid/.test(cell(row, 'Estado')),
    }))
    .filter(({ name }) => !name.includes('template'))
}

const findNode = async (student: Reader, vm: string) => (await listVms(student)).find(({ name }) => name === vm)!.node

async function startStopped(student: Reader, node?: string) {
  const stopped = (await listVms(student)).filter((vm) => vm.isStopped && vm.node === (node ?? vm.node))
  await student.run(...stopped.map(({ name }) => `vm iniciar ${name}`))
}

export const solutions: Solution[] = [
  {
    goal: /Lleva (\w+) a (\w+) y (\w+) a (\w+);/,
    async solve(student, firstVm, firstNode, secondVm, secondNode) {
      await student.run(`vm migrar ${firstVm} ${firstNode}`, `vm migrar ${secondVm} ${secondNode}`)
      await startStopped(student)
    },
    answer: 'Solo de',
  },
  {
    goal: /exige `(\S+)`.*exige `(\S+)`/s,
    async solve(student, first, second) {
      const otherWeakRow = first!.startsWith('ha') ? 'recursos' : 'ha'
      await student.run(
        `aprender comparar ${first} ${otherWeakRow}:0 instalación:0 escalabilidad:5`,
        `aprender comparar ${second} instalación:0 escalabilidad:0`,
      )
    },
    answer: 'Los totales suben',
  },
  {
    goal: /adecuado para (\w+),/,
    async solve(student, vm) {
      const checks = await Promise.all(nodes.map((node) => student.say(`nodo revisar ${node}`)))
      const suitableNode = nodes[checks.findIndex(({ message }) => !JSON.stringify(message).includes('(usb'))]
      await student.run(`vm migrar ${vm} ${suitableNode}`, `nodo ajustar ${suitableNode} repositorio:no-subscription`)
    },
    answer: '2 \\+ \\d+ \\+ ',
  },
  {
    goal: /^(\w+) satura.*llamado (\w+),.* y en (\w+),/s,
    async solve(student, vm, bridge, spare) {
      const home = await findNode(student, vm!)
      await student.run(
        `nodo red ${home},${spare} ${bridge} tipo:puente puertos:eno2`,
        `vm nic cambiar ${vm} net0 puente:${bridge}`,
      )
    },
    answer: 'No inicia',
  },
  {
    goal: /llamado (\w+), formado por pve1 y (\w+)/,
    solve: (student, name, partner) => student.run(`cluster crear ${name}`, `cluster unir ${partner}`),
    answer: 'Respaldar',
  },
  {
    goal: /deja (\w+) fuera de línea e inicia (\w+)/,
    solve: (student, lost, vm) =>
      student.run(`vm migrar ${vm} ${otherNode(lost!)}`, `aprender cortar ${lost}`, `vm iniciar ${vm}`),
    answer: 'Ninguna',
  },
  {
    goal: /NAS de (\S+) ofrece la carpeta (\S+) .*como (\w+),/,
    async solve(student, server, folder, storage) {
      await student.run(
        `almacenamiento agregar ${storage} tipo:nfs servidor:${server} export:${folder} contenido:images,backup`,
      )
      await student.run(...(await listVms(student)).map(({ name }) => `vm disco mover ${name} scsi0 ${storage}`))
    },
    answer: 'No:',
  },
  {
    goal: /llamada (\w+) en (\w+), con (\d+) núcleos, (\d+) GiB .* de (\d+) GiB.*instalador (\S+\.iso)/,
    solve: (student, vm, node, cores, memory, disk, iso) =>
      student.run(
        `vm crear ${vm} nodo:${node} núcleos:${cores} memoria:${memory}G disco:${disk}G iso:${iso} almacenamiento:Storage`,
        `vm iniciar ${vm}`,
      ),
    answer: 'Arranca el sistema desde su disco',
  },
  {
    goal: /(\w+) necesita un kernel.* (\w+) es un pequeño.*, en (\w+)\./,
    solve: (student, vm, container, node) =>
      student.run(
        `vm clonar debian-12-template ${vm} almacenamiento:Storage`,
        `vm iniciar ${vm}`,
        `contenedor crear ${container} nodo:${node}`,
      ),
    answer: 'Un snapshot',
  },
  {
    goal: /^(\w+) debe volver.*funcionar en (\w+); si no se puede, en (\w+), y en (\w+)/,
    solve: (student, vm, first, second, third) =>
      student.run(
        `vm disco mover ${vm} scsi0 Storage`,
        `ha grupo crear tienda nodos:${first}:3,${second}:2,${third}:1`,
        `ha agregar ${vm} grupo:tienda`,
      ),
    answer: (_vm, first) => `En ${first}`,
  },
  {
    goal: /ver que (\w+) vuelve.*usando (\w+),/,
    async solve(student, vm, bystander) {
      const home = await findNode(student, vm!)
      await student.run(`vm migrar ${bystander} ${otherNode(home)}`, `simulacro ejecutar ${home} tipo:power`)
    },
    answer: 'Podría seguir',
  },
  {
    goal: /La fuente de (\w+) se quemó/,
    async solve(student) {
      const { text } = (await student.say('aprender comprobar')).message
      const unplugged = /Fuera de línea: (\w+)/.exec(text!)![1]!
      await student.run(`aprender reconectar ${unplugged}`)
      await student.waitSimulatedSeconds(120)
      await startStopped(student, unplugged)
    },
    answer: '\\w+ no puede iniciar',
  },
  {
    goal: /pero (\w+) todavía.*un disco de (\w+):/,
    async solve(student, vm, node) {
      await student.run(`vm disco mover ${vm} scsi0 vms`, `aprender cortar ${node} disco`)
      await student.waitSimulatedSeconds(600)
    },
    answer: 'Sigue con dos',
  },
]
