title: A way back
terms: [snapshot, backup]
explanation: |
  An update can go wrong. A **snapshot** keeps the state of a VM, so that you can return to it in seconds.

  It is stored with the disk of the VM, so it is *no backup*.

start:
  blueprint:
    guests:
      - { id: 100, name: web1, node: pve1, memory: 1G, disk: local-lvm:4G }

goal: web1 runs and has a snapshot.
steps:
  - 'Take a snapshot: `/pve vm snapshot web1 original`'
  - 'Look at it: `/pve vm snapshots web1`'
checks:
  - guest: web1
    state: running
    snapshot: any
hints:
  - A snapshot needs a name. Any word will do.

question:
  text: The disk of pve1 breaks. What is left of the snapshot?
  answers:
    - text: All of it.
      feedback: Where is it stored?
    - text: Nothing.
      feedback: It was on the same disk. That is why you also need backups.
      right: true

challenge:
  draw:
    vm: [blog, wiki, crm]
    home: [pve1, pve2, pve3]
    gib: 2..8
  start:
    blueprint:
      guests:
        - { id: 200, name: ${vm}, node: ${home}, memory: 1G, disk: local-lvm:4G }
    faults:
      - crashed: ${vm}
  goal: ${vm} has crashed. Keep a snapshot of it called crashed, then have it run with ${gib} GiB of memory.
  checks:
    - guest: ${vm}
      state: running
      snapshot: crashed
      memory: ${gib}G
  hints:
    - A stopped VM can have a snapshot too, and takes new memory at once.
  question:
    text: You roll ${vm} back to that snapshot. What happens to the files that it has written since?
    answers:
      - text: They are lost.
        feedback: The disk returns to that moment.
        right: true
      - text: They stay.
        feedback: A rollback replaces the whole disk.
      - text: They move to ${home}.
        feedback: A node never gets the files of its VMs.
