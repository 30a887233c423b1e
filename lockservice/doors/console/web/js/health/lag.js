// Tells which servers are behind. Their numbers are read at different moments, so in a busy cluster
// some always seem to be. A server lags only if it has not reached what the furthest one had several
// looks ago, or has known no leader in all of these looks while another server leads.

const LOOKS = 6;

// Returns a function that takes the servers of each look, and gives them back with `lags`.
export function lagJudge() {
  const looks = [];
  return (servers) => {
    const up = servers.filter((server) => server.health === 'up');
    const hasLeader = up.some((server) => server.role === 'leader');
    looks.push({
      furthest: Math.max(...up.map((server) => server.applied)),
      astray: up.filter((server) => hasLeader && server.leader === undefined).map((server) => server.id),
    });
    if (looks.length > LOOKS) looks.shift();
    const lags = (server) => looks.length === LOOKS && up.includes(server) &&
      (server.applied < looks[0].furthest || looks.every((look) => look.astray.includes(server.id)));
    return servers.map((server) => ({...server, lags: lags(server)}));
  };
}
