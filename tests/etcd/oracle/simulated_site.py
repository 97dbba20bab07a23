"""A deployment in simulated time, with the record of everything that it wrote."""
from deployment import Deployment
from model import Checkpoint, difference
from promises import File, History
from servers import Failure
from workload import Workload


class Site(Deployment):
    def __init__(self, sim, prefix, ports, policy):
        super().__init__(sim.operator, sim.options.etcd_bin, sim.work, ports,
                         policy.settings(), prefix)
        self.sim, self.policy = sim, policy
        self.timelines = [History()]
        self.workload = Workload(self.etcd, self.timelines, sim.generator(f'writes of {prefix}'))
        self.files = {}         # name -> File
        self.wrong_clocks = {}  # node -> seconds that it is fast
        self.last_started = None
        self.had_keys = []      # every ClusterKeys.files that the nodes have had

    @property
    def timeline(self):
        return self.timelines[-1]

    @property
    def live_nodes(self):
        return [node for node in self.nodes if node.member.running]

    def statuses(self):
        return {node: node.daemon.status() for node in self.live_nodes}

    def configure(self):
        super().configure()
        self.had_keys.append(dict(self.keys.files))

    def put(self, key, value):
        self.workload.transact([('put', key, value, 0)])

    def create(self):
        self.start_empty()
        # These keys stay, so that a restored etcd never looks like an empty one.
        for n in range(120):
            self.put(f'/fixed/{n:03}', b'x')
        self.put_secret('db', 'first')

    def clock_error(self, node):
        """Good clocks differ by seconds, as the snapshots of one round do."""
        return self.wrong_clocks.get(node, 0) + 3 * self.nodes.index(node)

    def env(self, node):
        return self.sim.clock.env(self.clock_error(node))

    # ---- files

    def record_files(self):
        """Note the files that the daemons have logged in this round."""
        for node in self.live_nodes:
            for event in node.daemon.events('snapshot', 'compared', 'following'):
                name = event.get('name') or event['file']
                file = self.files.setdefault(name, File(
                    name, self, node, self.timeline, self.sim.now, node in self.wrong_clocks,
                    event.get('rev', 0)))
                file.verified = event.get('verdict') == 'verified'

    def end_round(self):
        self.stop_daemons()
        self.record_files()
        self.timeline.checkpoints.append(Checkpoint(self.timeline.head, self.sim.now))
        for file in self.files.values():
            if file.time == self.sim.now and not file.is_snapshot and file.node.member.running:
                file.revision = self.timeline.head
        for node in self.nodes:
            self.sim.clock.stamp(node.snapshots, self.clock_error(node))

    def snapshots(self):
        return [file for file in self.files.values() if file.is_snapshot and file.intact]

    def recovery_points(self):
        """Return (snapshot, revision) wherever a node's files of one round are intact."""
        points = []
        for snapshot in self.snapshots():
            logs = [file for file in self.files.values() if not file.is_snapshot
                    and (file.node, file.time) == (snapshot.node, snapshot.time)]
            if logs and all(log.intact and log.revision for log in logs):
                points.append((snapshot, logs[-1].revision))
        return points

    # ---- timelines

    def begin_timeline(self, timeline):
        self.timeline.ended = self.sim.now
        self.timelines.append(timeline)
        self.workload.compacted, self.workload.leases = 0, []

    def lose_data(self):
        self.timeline.lost = not self.timeline.empty
        self.begin_timeline(History())
        self.timeline.empty = True
        self.start_empty()

    def restore_to(self, snapshot, revision, bump):
        had_keys = list(self.had_keys)
        self.restore(snapshot.name, '--revision', revision, '--bump-revision', bump,
                     *(['--mark-compacted'] if bump else []))
        self.begin_timeline(History(snapshot.timeline, revision, bump))
        for timeline in self.timelines:
            timeline.lost = False
        head, state = self.etcd.read_all()
        if (head, state) != (self.timeline.head, self.timeline.state):
            raise Failure(f'the restore of revision {revision} (+{bump}) is at revision {head}; '
                          + difference(state, self.timeline.state))
        if self.keys.files not in had_keys:
            raise Failure(f'{snapshot.name} has node files that the cluster never had')
        if not self.read_secrets():
            raise Failure('the restored cluster has no Secrets')
        # A lease whose TTL was not recorded would expire behind the model's back.
        for lease in sorted({record.lease for record in state.values()} - {0}):
            self.workload.leases.append(lease)
            self.workload.revoke(lease)
