# The cluster of a record's wireguard.tar.gz.
networks: {encryption: wireguard}
