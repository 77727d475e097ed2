$SERVER= \
real_server ${NETWORK}.${HOST} 80 { \
    HTTP_GET { \
        url { \
            path / \
        } \
        retry 0 \
    } \
}
~SEQ(HOST, 21, 23) $SERVER
